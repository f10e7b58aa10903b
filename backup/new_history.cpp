#include "backup/new_history.hpp"

#include <fmt/format.h>

namespace zabd::backup {

std::uint64_t ensemble_of(const core::ImportedState& state, Epoch epoch) {
    constexpr std::uint64_t kOdd = 0x9e3779b97f4a7c15;  // so a change of any one part changes the result
    return ((state.zxid().value * kOdd + state.state().tree.digest()) * kOdd + epoch) * kOdd;
}

Result<NewHistory> NewHistory::begin(core::ImportedState& state, Epoch epoch) {
    if (epoch <= state.zxid().epoch() || epoch > kNewEpochMax) {
        return failure(ErrorKind::kBadConfig, fmt::format("the new epoch is {}, but must be above {} and at most {}",
                                                          epoch, state.zxid().epoch(), kNewEpochMax));
    }
    NewHistory history(state, ensemble_of(state, epoch));
    history.sessions_ended_ = state.sessions().size();
    history.ephemerals_deleted_ = state.begin_anew(Zxid::of(epoch, 1));
    return history;
}

Result<void> NewHistory::write(storage::NewDirectory& target) const {
    Result<void> written;
    state_->for_each_images([&](StateImages images) {
        if (written) written = target.put(std::move(images));
    });
    if (!written) return written;
    const auto epoch = state_->zxid().epoch();
    return target.finish(state_->zxid(), {.accepted_epoch = epoch, .current_epoch = epoch, .ensemble = ensemble_});
}

std::string NewHistory::text() const {
    return fmt::format(
        "a new history begins: epoch={} ensemble={:016x} nodes={} sessions_ended={} ephemerals_deleted={}",
        state_->zxid().epoch(), ensemble_, state_->state().tree.node_count(), sessions_ended_, ephemerals_deleted_);
}

}  // namespace zabd::backup
