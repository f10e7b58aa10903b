#include "storage/backup/new_history.hpp"

#include "tests/catch.hpp"

namespace zabd::backup {
namespace {

constexpr std::int64_t kRestoreMs = 1'800'000'000'000;

Result<storage::ImportedEpochs> marks_of(Zxid zxid, const NewHistoryOptions& wishes) {
    core::ImportedState state;
    state.load({}, {}, zxid);
    const auto history = NewHistory::begin(state, wishes);
    if (!history) return std::unexpected(history.error());
    return history->marks();
}

TEST_CASE("a later restore of one state has another id and a higher epoch, but is a sibling", "[backup]") {
    const auto zxid = Zxid::of(GENERATE(Epoch{3}, zab::epoch_floor(WallTime{kRestoreMs}) + 1), 7);
    const auto at = [&](std::int64_t ms) {
        const NewHistoryOptions wishes{.now = WallTime{kRestoreMs + ms},
                                       .state_time = WallTime{kRestoreMs},
                                       .random = static_cast<std::uint64_t>(ms)};
        return marks_of(zxid, wishes).value();
    };
    const auto first = at(5000), second = at(6000);
    CHECK(first.accepted_epoch > std::max(zxid.epoch(), zab::epoch_floor(WallTime{kRestoreMs})));
    CHECK(second.accepted_epoch > first.accepted_epoch);
    CHECK(second.lineage.id != first.lineage.id);
    CHECK(second.lineage.first == first.lineage.first);
    CHECK(second.ensemble == first.ensemble);
    CHECK(first.lineage.branched_at == zxid);
}

TEST_CASE("further members get the first one's history by its id and epoch, and only for its state", "[backup]") {
    const auto first = marks_of(Zxid::of(3, 7), {.now = WallTime{kRestoreMs}, .random = 1}).value();
    const NewHistoryOptions later{
        .now = WallTime{kRestoreMs + 60'000}, .random = 2, .epoch = first.accepted_epoch, .id = first.lineage.id};
    const auto further = marks_of(Zxid::of(3, 7), later).value();
    CHECK(further.lineage == first.lineage);
    CHECK(further.accepted_epoch == first.accepted_epoch + 60);  // it may be a second attempt
    CHECK_FALSE(marks_of(Zxid::of(3, 8), later));
}

TEST_CASE("a history that was restored a moment ago is restored without getting ahead of the clock", "[backup]") {
    const WallTime then{kRestoreMs}, now{kRestoreMs + 10'000};
    const auto marks = marks_of(Zxid::of(zab::epoch_floor(then) + 1, 7), {.now = now, .state_time = then}).value();
    CHECK(marks.lineage.first == Zxid::of(zab::epoch_floor(then) + 2, 1));
    CHECK(marks.accepted_epoch == zab::epoch_floor(now) + 2);
}

TEST_CASE("neither a low epoch from a script nor a wrong clock takes zxids back", "[backup]") {
    const WallTime now{kRestoreMs};
    CHECK(marks_of(Zxid::of(3, 7), {.now = now, .epoch = 2000})->accepted_epoch == zab::epoch_floor(now));
    for (const auto wrong : {WallTime{0}, WallTime{kRestoreMs * 3}})
        CHECK(marks_of(Zxid::of(3, 7), {.epoch_known = 50'000, .now = wrong})->accepted_epoch == 50'001);
}

}  // namespace
}  // namespace zabd::backup
