#include "tests/sim/checkers/bounds.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace zabd::sim {

void BoundsChecker::on_request(ServerId, ConnectionId connection, SessionId, const Asked& asked) {
    if (expects_txn(asked.op)) return;
    waiting_[connection].bytes += asked.body.size();
}

void BoundsChecker::on_reply(const Reply& reply, const Model&) {
    if (!expects_txn(reply.asked.op)) waiting_[reply.connection].bytes -= reply.asked.body.size();
}

void BoundsChecker::on_batch_end(const BatchEnd& end, const Model&) {
    // A connection is paused when a batch of its is over, so each may be over the bound by the frames of one.
    frames_in_batch_max_ = std::max(frames_in_batch_max_, end.frames);
    // Frames that are held count for their connection alone. Writes, sessions and the reads after them share limits.
    const auto held_max = std::min<std::size_t>(options_.outstanding_max, 128);
    const auto outstanding_max =
        3 * options_.outstanding_max + end.connections * (held_max + std::max<std::size_t>(frames_in_batch_max_, 1));
    const auto outstanding = end.status.outstanding;
    if (outstanding > outstanding_max)
        violated("I-BOUND", fmt::format("{} requests outstanding, at most {} may be", outstanding, outstanding_max));
    for (auto& [connection, waiting] : waiting_) {
        const auto before = std::exchange(waiting.bytes_at_batch_end, waiting.bytes);
        if (before > options_.client_queue_bytes_max && waiting.bytes > before)
            violated("I-BOUND", fmt::format("connection {} has {} bytes that wait, and may have {}, but more were read",
                                            number(connection), before, options_.client_queue_bytes_max));
    }
}

}  // namespace zabd::sim
