#include "core/clients/scheduler.hpp"

#include "core/clients/event_queues.hpp"
#include "core/clients/reads.hpp"
#include "core/request.hpp"

namespace zabd::core {

std::uint64_t Scheduler::cost_of_next(const Client& client) const {
    if (client.unsent.has_events())
        return Work::kRecipient + Work::of_bytes(client.unsent.oldest_events().frames.size());
    const bool barrier = !client.pending.empty() && client.pending.front().what == Waiting::For::kBarrier;
    if ((!barrier && client.held.empty()) || client.phase != Client::Phase::kOpen) return 0;
    const auto request = parse_request(barrier ? client.pending.front().frame : client.held.front().frame, {});
    if (!request) return 0;
    return Work::of_bytes(request->frame.size() + answer_bytes(*request, core_.pipeline.state(), client.session));
}

}  // namespace zabd::core
