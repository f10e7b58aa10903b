#include "zab/ensemble_id.hpp"

#include "wire/ensemble_key.hpp"

#include <algorithm>

namespace zabd::zab {

constexpr std::uint64_t kLegacyEnsemble = 1;  // any ensemble that formed before ensembles had ids

std::uint64_t ensemble_id(const HardState& state, Zxid last) {
    // The log comes from a leader that was lost before we had its whole history and its key. We acknowledged nothing of
    // it, so nothing can be lost.
    if (founder(state) && last != Zxid{}) return 0;
    if ((!state.has_history && !founder(state)) || state.mixed_until != Zxid{}) return 0;
    const auto number = wire::ensemble_number(state.secret);
    return number ? std::max(*number, kLegacyEnsemble + 1) : kLegacyEnsemble;
}

bool foreign(std::uint64_t own, std::int64_t epoch, const wire::Notification& said) {
    const auto other = said.zabd ? said.zabd->ensemble : 0;
    if ((own == 0) == (other == 0)) return foreign(own, other);
    if (epoch <= 0 || said.epoch <= 0 || said.zxid < 0) return false;
    return (own == 0 ? said.epoch - epoch : epoch - said.epoch) > kRestoreEpochGap;
}

bool founder(const HardState& state) {
    return !state.has_history && state.current_epoch == 0 && wire::ensemble_number(state.secret);
}

}  // namespace zabd::zab
