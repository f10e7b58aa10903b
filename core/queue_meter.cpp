#include "core/queue_meter.hpp"

#include "wire/jute.hpp"
#include "wire/txns.hpp"

#include <algorithm>
#include <utility>

namespace zabd::core {

void QueueMeter::sample(Zxid zxid, std::string_view txn, bool received) {
    const auto header = wire::decoded<wire::TxnHeader>(txn);
    if (!header) return;
    // The leader's clock may be ahead of ours.
    const auto now_ms = std::to_underlying(now_.wall);
    const auto age_ms =
        static_cast<std::uint64_t>(now_ms) - static_cast<std::uint64_t>(std::min(header->time_ms, now_ms));
    sample_ = {.zxid = zxid, .logged = now_.monotonic, .age_ms = age_ms, .awaits_log = true, .awaits_commit = received};
    if (received) stats_.age_received.add(age_ms);
}

void QueueMeter::durable(Zxid up_to, std::uint64_t queued) {
    stats_.log_queue.add(queued);
    if (!sample_ || up_to < sample_->zxid || !std::exchange(sample_->awaits_log, false)) return;
    const auto wait_ms = ms_since(sample_->logged);
    stats_.log_wait.add(wait_ms);
    auto& latest = stats_.ages_durable;
    latest[stats_.age_durable.count % latest.size()] = static_cast<std::uint32_t>(sample_->age_ms + wait_ms);
    stats_.age_durable.add(sample_->age_ms + wait_ms);
    if (!sample_->awaits_commit) sample_.reset();
}

void QueueMeter::sample_committed() {
    if (!std::exchange(sample_->awaits_commit, false)) return;
    stats_.age_committed.add(sample_->age_ms + ms_since(sample_->logged));
    if (!sample_->awaits_log) sample_.reset();
}

void QueueMeter::end_run() {
    if (run_.commits == 0) return;
    stats_.commits_waiting.add(run_.commits_waiting);
    stats_.writes_waiting.add(run_.before.writes);
    stats_.reads_waiting.add(run_.before.reads);
    stats_.sessions_waiting.add(run_.before.sessions);
    stats_.commits_applied.add(run_.commits);
    stats_.reads_released.add(run_.reads);
    stats_.sessions_drained.add(run_.drained);
}

}  // namespace zabd::core
