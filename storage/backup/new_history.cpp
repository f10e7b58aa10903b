#include "storage/backup/new_history.hpp"

#include "base/number.hpp"
#include "storage/backup/recovery_target.hpp"

#include <fmt/format.h>

#include <random>
#include <thread>

namespace zabd::backup {
namespace {

constexpr int kCheckBits = 16;  // the low bits of an id, which identify the restored state

std::uint16_t check_bits_of(std::uint64_t ensemble) {
    return static_cast<std::uint16_t>(ensemble >> (64 - kCheckBits));
}

HistoryId id_for(std::uint64_t ensemble, const NewHistoryOptions& options) {
    const auto random = options.random << kCheckBits & ((std::uint64_t{1} << kPurposeShift) - 1);
    return static_cast<HistoryId>(static_cast<std::uint64_t>(options.purpose) << kPurposeShift | random |
                                  check_bits_of(ensemble));
}

std::chrono::seconds longest_timeout(const session::Table& sessions) {
    Millis longest{0};
    for (const auto& [session, timeout] : sessions.all()) longest = std::max(longest, timeout);
    return std::min(std::chrono::ceil<std::chrono::seconds>(longest), kFormerTimeoutMax);
}

/// The epoch of the state itself, which must not depend on when the command runs. A recently restored history gets only
/// the next epoch: a full step would lift it above the floor, and a later restore of an older backup would be below it.
Epoch epoch_of_state(const core::ImportedState& state, const NewHistoryOptions& options) {
    const auto known = std::max(state.zxid().epoch(), options.epoch_replaced);
    if (known < zab::kFloorsFrom || known >= kNewEpochMax || options.replaced_differs) return raised_epoch(known);
    std::int64_t written_ms = 0;
    const auto& tree = state.state().tree;
    tree.for_each_in_subtree(*tree.find("/"),
                             [&](const znode::Node& node) { written_ms = std::max(written_ms, node.mtime_ms()); });
    return raised_epoch(known) <= zab::epoch_floor(WallTime{written_ms}) ? raised_epoch(known) : known + 1;
}

/// The result rises with the clock even for a recently restored history, whose epoch is above the floor.
Epoch epoch_above_all(Epoch state_epoch, const NewHistoryOptions& options) {
    const auto floor = zab::epoch_floor(options.now), then = zab::epoch_floor(options.state_time);
    const auto age = then != 0 && floor > then ? floor - then : 0;
    return std::max({floor, state_epoch + age, std::min(options.epoch_known, kNewEpochMax) + 1});
}

}  // namespace

std::uint64_t ensemble_of(const core::ImportedState& state, Epoch epoch) {
    constexpr std::uint64_t kOdd = 0x9e3779b97f4a7c15;  // so a change of any one part changes the result
    auto digest = state.state().tree.digest();
    // The tree's digest leaves these out, and a restore adds revocations that not every member's archive may have.
    state.state().credentials.table().for_each([&](const znode::Credential& one) {
        const auto hash = znode::fingerprint_of(one.fingerprint + znode::text_of(one));
        digest = digest * kOdd + parse_number<std::uint64_t>(hash.substr(0, 16), 16).value_or(0);
        return true;
    });
    return ((state.zxid().value * kOdd + digest) * kOdd + epoch) * kOdd;
}

NewHistoryOptions default_history_options() {
    std::random_device device;
    return {.now = wall_clock(), .random = std::uniform_int_distribution<std::uint64_t>()(device)};
}

Result<NewHistory> NewHistory::begin(core::ImportedState& state, const NewHistoryOptions& options) {
    const auto former = state.zxid();
    const auto raised = epoch_of_state(state, options);
    const auto usual = epoch_above_all(raised, options);
    const auto wanted = options.epoch.value_or(usual);
    if (wanted <= former.epoch() || wanted > kNewEpochMax) {
        return failure(ErrorKind::kBadConfig, fmt::format("the new epoch is {}, but must be above {} and at most {}",
                                                          wanted, former.epoch(), kNewEpochMax));
    }
    const auto first = Zxid::of(std::min(wanted, raised), 1);
    const auto ensemble = ensemble_of(state, first.epoch());
    if (options.id && static_cast<std::uint16_t>(*options.id) != check_bits_of(ensemble)) {
        return failure(
            ErrorKind::kBadConfig,
            "the id " + history_text(*options.id) +
                " belongs to another state: give the same source as on the first member, and all options that were "
                "printed there. If the members' own archives end with different revocations of credentials, restore "
                "all from the one that ends last, with --from. If one has been revoked since, begin again");
    }
    NewHistory history(state);
    // The floor counts even with the first member's epoch: the same command may be typed again for a second attempt.
    history.marks_ = {.accepted_epoch = std::clamp(usual, wanted, kNewEpochMax),
                      .current_epoch = first.epoch(),
                      .ensemble = ensemble,
                      .lineage = {options.id.value_or(id_for(ensemble, options)), options.parent, former, first},
                      .former_timeout = longest_timeout(state.sessions()),
                      .has_tenants = !state.state().tenants.empty()};
    history.epoch_ = options.id && options.epoch >= raised ? wanted : history.marks_.accepted_epoch;
    history.sessions_ended_ = state.sessions().size();
    history.ephemerals_deleted_ = state.begin_timeline(first);
    return history;
}

Result<void> NewHistory::write(storage::NewDirectory& target) const {
    ZABD_TRY(put_state(*state_, target));
    return target.finish(state_->zxid(), marks_);
}

void NewHistory::await_floor() const {
    constexpr Epoch kSecondsMax = 4;
    const auto is_near = [this](Epoch floor) {
        return floor <= marks_.accepted_epoch && marks_.accepted_epoch - floor < kSecondsMax;
    };
    while (is_near(zab::epoch_floor(wall_clock()))) std::this_thread::sleep_for(Millis(20));
}

std::string NewHistory::warning() const {
    const auto floor = zab::epoch_floor(wall_clock());
    if (floor == 0) return "this machine's clock is wrong, so zxids of a former history may be reused";
    if (floor >= marks_.accepted_epoch) return {};
    return fmt::format(
        "the epoch is {} s ahead of the clock. Another restore before then needs --epoch with more than the last epoch "
        "of this history, or fencing tokens go back",
        marks_.accepted_epoch - floor);
}

std::string NewHistory::text() const {
    return fmt::format(
        "a new history begins: epoch={} ensemble={:016x} nodes={} sessions_ended={} ephemerals_deleted={} history={}{}",
        epoch_, marks_.ensemble.value_or(0), state_->state().tree.node_count(), sessions_ended_, ephemerals_deleted_,
        history_text(marks_.lineage.id),
        marks_.lineage.is(Purpose::kDrill)
            ? "\nthis is a drill: it stops no other server, and needs an archive of its own"
            : "");
}

}  // namespace zabd::backup
