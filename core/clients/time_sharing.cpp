#include "core/clients/time_sharing.hpp"

#include "base/assert.hpp"

#include <algorithm>

namespace zabd::core {

bool TimeSharing::begin_turn() {
    ZABD_ASSERT(!open_);
    for_credit_ = admission_.can_grant_credit() && !(for_credit_ && scheduler_.has_turns());
    const auto turn = for_credit_ ? admission_.next_for_credit() : scheduler_.next_turn();
    auto* client = connections_.find(turn.connection);
    if (!client) return false;
    if (for_credit_) admission_.begin_grant(*client);
    open_ = OpenTurn{.client = client,
                     .turn = turn,
                     .debt = for_credit_ ? 0 : Scheduler::take_debt(*client),
                     .begin = core_.work.counted(),
                     .end = core_.work.done() + std::max<std::uint64_t>(core_.options.work_per_step / 16, 1)};
    core_.work.shorten_time_slice();
    return true;
}

void TimeSharing::end_turn(bool more) {
    ZABD_ASSERT(open_);
    const auto open = *std::exchange(open_, std::nullopt);
    core_.work.add(Work::kItem);  // only now, so that each turn has work left for its first piece
    if (for_credit_) {
        admission_.end_grant(*open.client, open.turn);
    } else {
        scheduler_.end_turn(*open.client, open.turn, open.debt + core_.work.counted() - open.begin);
    }
    if (more) scheduler_.wake(*open.client);
}

void TimeSharing::charge(std::uint64_t overrun) {
    const auto served = std::exchange(served_, ConnectionId::kNone);
    if (served == ConnectionId::kNone) return;
    if (auto* client = connections_.find(served)) Scheduler::charge(*client, overrun);
}

}  // namespace zabd::core
