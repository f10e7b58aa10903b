// Makes a state the beginning of a new history, as a restore and a recovery do.
//
// Epoch     Clients may have seen later zxids than the state has, and no server accepts a client that is ahead of it. So
//           the new history begins in a much later epoch.
// Sessions  all end, with their ephemerals: a client must not go on as if nothing had happened.
// Identity  The ensemble gets another id, so that servers with the old history cannot join (hazard Z-52). Epoch and id
//           depend only on the arguments, so members that are restored one by one fit together.
#pragma once

#include "base/result.hpp"
#include "core/imported_state.hpp"
#include "storage/new_directory.hpp"
#include "zab/ensemble_id.hpp"

namespace zabd::backup {

inline constexpr Epoch kEpochStep = 1000;
static_assert(kEpochStep >= 2 * zab::kRestoreEpochGap, "the ensemble has had elections since its backup");
inline constexpr Epoch kNewEpochMax = 0x7f000000;  // leaves room for elections below 2^31

/// A multiple of kEpochStep that is more than one step above `known`.
[[nodiscard]] constexpr Epoch raised_epoch(Epoch known) {
    return (std::min(known, kNewEpochMax) / kEpochStep + 2) * kEpochStep;
}

/// The id of the ensemble that begins with this state in this epoch.
[[nodiscard]] std::uint64_t ensemble_of(const core::ImportedState& state, Epoch epoch);

class NewHistory {
public:
    /// Changes `state`, which must outlive the object. ErrorKind::kBadConfig: the epoch is out of range.
    static Result<NewHistory> begin(core::ImportedState& state, Epoch epoch);

    /// Once for each member.
    Result<void> write(storage::NewDirectory& target) const;
    [[nodiscard]] std::uint64_t ensemble() const { return ensemble_; }
    /// One line for the operator.
    [[nodiscard]] std::string text() const;

private:
    NewHistory(const core::ImportedState& state, std::uint64_t ensemble) : state_(&state), ensemble_(ensemble) {}

    const core::ImportedState* state_;
    std::uint64_t ensemble_;
    std::size_t sessions_ended_ = 0;
    std::size_t ephemerals_deleted_ = 0;
};

}  // namespace zabd::backup
