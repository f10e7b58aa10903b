#include "core/clients/scheduler.hpp"

#include "core/clients/event_queues.hpp"
#include "core/clients/reads.hpp"
#include "core/request.hpp"

#include <algorithm>

namespace zabd::core {

/// One slow time slice may be bad luck, such as a page fault. So a client pays no more than its recent time slices have
/// overrun too.
void Scheduler::charge(Client& client, std::uint64_t overrun) {
    auto& ticket = client.turn;
    ticket.debt_ = (ticket.scheduled_ ? ticket.debt_ : 0) + std::min(overrun, ticket.recent_overrun_);
    ticket.recent_overrun_ = std::max(overrun, ticket.recent_overrun_ / 8 * 7);
}

std::uint64_t Scheduler::cost_of_next(const Client& client) const {
    if (client.unsent.has_events()) return Work::kSocket + Work::of_bytes(client.unsent.oldest_events().frames.size());
    if (!client.due_feeds.empty()) return Work::kSocket;
    if (const auto* slice = std::get_if<WalkQuery>(client.lookup.get())) return slice->nodes_max * Work::kItem;
    const bool barrier = !client.pending.empty() && client.pending.front().what == PendingRequest::For::kBarrier;
    if ((!barrier && client.held.empty()) || client.phase != Client::Phase::kOpen) return 0;
    const auto request = parse_request(barrier ? client.pending.front().frame : client.held.front().frame, {});
    if (!request) return 0;
    return Work::of_bytes(size_of(*request, core_, client).total());
}

}  // namespace zabd::core
