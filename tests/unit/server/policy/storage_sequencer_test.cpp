#include "server/policy/storage_sequencer.hpp"

#include "tests/catch.hpp"

using namespace zabd;
using namespace zabd::server;

namespace {

struct Sequenced {
    Sequenced() { sequencer.start({.logged = at(9), .checkpointed = at(5)}); }
    static Zxid at(std::uint32_t counter) { return Zxid::of(1, counter); }
    bool admit(auto write) { return sequencer.admit(write); }
    /// Whether the core got exactly these inputs since the last call.
    template <class... Inputs>
    bool got() {
        return std::exchange(kinds, {}) == std::vector<std::size_t>{core::Input(Inputs{}).index()...};
    }

    std::vector<std::size_t> kinds;
    StorageSequencer sequencer{[this](const core::Input& input) { kinds.push_back(input.index()); }};
};

}  // namespace

TEST_CASE_METHOD(Sequenced, "writes wait for an installation, and keep their order", "[server][policy]") {
    sequencer.begin_install();
    CHECK(!admit(core::AppendToLog{at(21), {}}));
    CHECK(!admit(core::SaveHardState{}));
    CHECK(!admit(core::TruncateLog{at(20)}));
    CHECK(!sequencer.admit_segment_request());
    CHECK(!sequencer.advance_discard({}));
    CHECK(sequencer.zxid_durable() == Zxid{});
    const auto writes = sequencer.end_install(at(20));
    REQUIRE(writes.size() == 3);
    CHECK(std::get<core::AppendToLog>(writes[0]).zxid == at(21));
    CHECK(std::get<core::TruncateLog>(writes[2]).up_to == at(20));
    CHECK(sequencer.zxid_durable() == at(20));
    CHECK(sequencer.log_begin() == at(20));
}

TEST_CASE_METHOD(Sequenced, "a truncation is reported once, before the progress after it", "[server][policy]") {
    REQUIRE(admit(core::TruncateLog{at(7)}));
    const storage::LogProgress truncated{.zxid_durable = at(7), .zxid_begin = at(2), .truncations = 1};
    sequencer.update(truncated);
    sequencer.update(truncated);
    sequencer.report_progress();
    CHECK(got<core::LogTruncated, core::LogBegins, core::LogSpaceLeft, core::LogDurable>());
}

TEST_CASE_METHOD(Sequenced, "the log is kept for learners, and for backups while there is space", "[server][policy]") {
    CHECK(sequencer.advance_discard({.learners = at(2), .backups = {at(1)}}) == at(1));
    CHECK(!sequencer.advance_discard({.learners = at(2), .backups = {at(1)}}));
    CHECK(sequencer.advance_discard(
              {.learners = at(2), .backups = {at(1)}, .log_bytes = 1 << 20, .log_mebibytes_max = 1}) == at(2));
    sequencer.set_waits_for_space(StorageSequencer::Part::kHardState, true);
    CHECK(sequencer.advance_discard({.backups = {at(1)}}) == at(5));
}

TEST_CASE_METHOD(Sequenced, "a stall is reported in each tick, and ends when the log stops", "[server][policy]") {
    sequencer.set_checkpoint_behind();
    sequencer.report_progress();
    sequencer.on_tick();
    CHECK(got<core::LogReportsDelayed, core::LogReportsDelayed>());
    sequencer.stop_log();
    sequencer.report_progress();
    CHECK(got<core::LogSpaceLeft, core::LogDurable>());
    CHECK(!admit(core::AppendToLog{at(10), {}}));
    CHECK(admit(core::PutCheckpoint{}));
}

TEST_CASE_METHOD(Sequenced, "a late report does not move the beginning of the log back", "[server][policy]") {
    sequencer.update(storage::LogProgress{.zxid_durable = at(11), .zxid_begin = at(4)});
    sequencer.update(storage::LogProgress{.zxid_durable = at(10), .zxid_begin = at(2)});
    CHECK(sequencer.log_begin() == at(4));
    CHECK(got<core::LogBegins>());
}

TEST_CASE_METHOD(Sequenced, "the disk is full until no part waits for space", "[server][policy]") {
    using Change = StorageSequencer::SpaceChange;
    sequencer.update(storage::LogProgress{.zxid_durable = at(9), .free_bytes = 0});
    CHECK(sequencer.on_tick() == Change::kLogOrCheckpointFull);
    CHECK(sequencer.set_waits_for_space(StorageSequencer::Part::kInstall, true));
    sequencer.update(storage::LogProgress{.zxid_durable = at(9)});
    CHECK(sequencer.on_tick() == Change::kNone);
    sequencer.set_waits_for_space(StorageSequencer::Part::kInstall, false);
    CHECK(sequencer.on_tick() == Change::kFreed);
    CHECK(got<core::DiskFull, core::DiskFull>());
}

TEST_CASE("the log hears of each change of its reach, and has none while the disk is full", "[server][policy]") {
    StorageSequencer sequencer([](const core::Input&) {});
    sequencer.start({.log_begin = Zxid::of(1, 2), .logged = Zxid::of(1, 9), .checkpointed = Zxid::of(1, 5)});
    const auto advance = [&] { return sequencer.advance_reach({.bytes = 1000}, {}, 0, storage::kUnlimitedSpace); };
    CHECK(advance() == storage::LogReach{Zxid::of(1, 2), 1000});
    CHECK(!advance());
    sequencer.set_waits_for_space(StorageSequencer::Part::kHardState, true);
    CHECK(advance() == storage::LogReach{});
}
