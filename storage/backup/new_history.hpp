// Makes a state the beginning of a new history, as a restore and a recovery do.
//
// - Zxids are fencing tokens, and the abandoned history may have advanced further than any file shows. So the new
//   history uses only zxids above every known epoch, and above a floor that rises by one each second.
// - All sessions expire and their ephemerals are deleted, so that every client notices the restore.
// - The history gets an id, so that servers with another one cannot join (hazard Z-52). The state's own zxid and the
//   ensemble's number depend only on the state, so members that are restored one by one are siblings
//   (zab/ensemble_id.hpp) even if they are not given the id.
#pragma once

#include "base/result.hpp"
#include "base/time.hpp"
#include "core/imported_state.hpp"
#include "storage/new_directory.hpp"
#include "zab/ensemble_id.hpp"
#include "zab/epoch_floor.hpp"

namespace zabd::backup {

inline constexpr Epoch kEpochStep = 1000;
static_assert(kEpochStep >= 2 * zab::kRestoreEpochGap, "the ensemble has had elections since its backup");
inline constexpr Epoch kNewEpochMax = 0x7f000000;  // leaves room for elections below 2^31
static_assert(zab::kFloorsUntil < kNewEpochMax);

/// A multiple of kEpochStep that is more than one step above `known`.
[[nodiscard]] constexpr Epoch raised_epoch(Epoch known) {
    return (std::min(known, kNewEpochMax) / kEpochStep + 2) * kEpochStep;
}
/// The id of the ensemble that begins with this state in this epoch.
[[nodiscard]] std::uint64_t ensemble_of(const core::ImportedState& state, Epoch epoch);

struct NewHistoryOptions {
    HistoryId parent = HistoryId::kNone;
    Epoch epoch_replaced = 0;       // the highest epoch in the directories that are replaced
    bool replaced_differs = false;  // members that restore separately may differ slightly in epoch_replaced
    Epoch epoch_known = 0;          // the highest epoch found anywhere else
    WallTime now{};
    WallTime state_time{};     // 0: unknown
    std::uint64_t random = 0;  // for the id
    Purpose purpose = Purpose::kSuccessor;
    // Set by the operator, so that further members get the same history as the first:
    std::optional<Epoch> epoch{};
    std::optional<HistoryId> id{};
};
/// Fills in the current time and a random number.
[[nodiscard]] NewHistoryOptions default_history_options();

class NewHistory {
public:
    /// A line for the operator. All sessions end, but their clients cannot know that.
    static constexpr const char* kLockAdvice =
        "clients may rely on their locks for maxSessionTimeout after the old servers stop: the new ones grant none for "
        "that long from their start\n";
    /// Another one, about the revocations that came `when`.
    [[nodiscard]] static std::string revocation_advice(const std::string& when) {
        return "revocations of credentials " + when +
               " are unknown here: if there were any, repeat zabctl credential revoke\n";
    }

    /// Changes `state`, which must outlive the object. ErrorKind::kBadConfig: the epoch is out of range, or the id is
    /// that of another state.
    static Result<NewHistory> begin(core::ImportedState& state, const NewHistoryOptions& options);

    /// Writes the state into one member's directory. Call it once for each member.
    Result<void> write(storage::NewDirectory& target) const;
    /// What write() stores besides the state.
    [[nodiscard]] const storage::ImportedEpochs& marks() const { return marks_; }
    /// The epoch to pass to the restore of further members. Their own floor may raise it.
    [[nodiscard]] Epoch epoch() const { return epoch_; }
    /// Waits until the floor is above the epoch, if that takes only seconds. So the next restore gets a higher one.
    void await_floor() const;
    /// Call it after await_floor(). Explains why the next restore may not get a higher epoch; empty if it will.
    [[nodiscard]] std::string warning() const;
    /// One line for the operator.
    [[nodiscard]] std::string text() const;

private:
    explicit NewHistory(const core::ImportedState& state) : state_(&state) {}

    const core::ImportedState* state_;
    storage::ImportedEpochs marks_;
    Epoch epoch_ = 0;
    std::size_t sessions_ended_ = 0;
    std::size_t ephemerals_deleted_ = 0;
};

/// Puts the whole state of an ImportedState or a Core into the directory, which is not finished yet.
Result<void> put_state(const auto& state, storage::NewDirectory& target) {
    Result<void> written;
    state.for_each_images([&](StateImages images) {
        if (written) written = target.put(std::move(images));
    });
    return written;
}

}  // namespace zabd::backup
