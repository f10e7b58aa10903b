// The core thread of a simulated server. The oracle sees the outputs of each step at once, because it needs inputs and
// outputs in their order. They are executed and flushed only when the batch ends, as in server/shells.cpp.
#include "base/pressure.hpp"
#include "server/policy/flush_plan.hpp"
#include "tests/sim/server.hpp"
#include "wire/jute.hpp"

#include <algorithm>

namespace zabd::sim {

void Server::input(std::function<void()> action) {
    inputs_.push_back(std::move(action));
    run_inputs();
}

void Server::run_inputs() {
    if (batch_) return;
    const auto now = stage_.queue.now();
    while (!inputs_.empty() && now >= free_at()) {
        const bool slow = now < slow_until_;
        for (auto left = slow || options_.turn_max == Duration(0) ? 1 : inputs_.size(); left > 0; --left) {
            const auto action = std::move(inputs_.front());
            inputs_.pop_front();
            action();
            if (!up()) return;
        }
        finish_batch();
        if (!up()) return;
        if (slow) busy_until_ = now + per_input_;
        if (options_.turn_max != Duration(0)) turn_until_ = now + stage_.random.between(Duration(0), options_.turn_max);
    }
    if (inputs_.empty() || std::exchange(wakes_, true)) return;
    after(free_at() - now, [this] {
        wakes_ = false;
        run_inputs();
    });
}

/// Some time slices are slow: they take up to a whole batch of a crowded server.
std::chrono::nanoseconds Server::end_time_slice() {
    const bool slow = options_.core.work_per_time_slice != 0 && ++time_slices_ % 7 == 0;
    return Duration(slow ? time_slices_ % 23 : 0);
}

void Server::restore(const core::Input& input) {
    stage_.inputs_sent.set(input.index());
    driver_->restore(input);
}

void Server::open_batch() {
    if (batch_) return;
    batch_.emplace();
    driver_->begin_batch();
    if (!recovering_) observe_step();
}

void Server::step(const core::Input& input) {
    open_batch();
    stage_.inputs_sent.set(input.index());
    driver_->step(input);
    observe_step();
}

void Server::observe_step() {
    ZABD_ASSERT(batch_.has_value());
    oracle_.stepped(core().inspect().zxid_applied());
    const auto& items = driver_->outputs().items;
    const auto seen = std::exchange(batch_->outputs_seen, items.size());
    const auto* last_reply = seen == 0 ? nullptr : std::get_if<core::SendToClient>(&items[seen - 1]);
    if (last_reply) observe_frames(*last_reply, reply_bytes_seen_);  // the step may have extended it
    const auto fresh = std::span(items).subspan(seen);
    for (const auto& output : fresh) std::visit([this](const auto& one) { observe(one); }, output);
    zxid_observed_ = core().inspect().zxid_applied();
    transitions_.check(id(), core().inspect().zab(), fresh);
}

void Server::observe_frames(const core::SendToClient& output, std::size_t from) {
    reply_bytes_seen_ = output.size;
    for (wire::Decoder in(driver_->bytes_of(output).substr(from)); !in.rest().empty();)
        oracle_.frame_out(output.connection, in.get_counted().value_or(""));
}

void Server::report_pressure() {
    const auto& checkpoint = store_.checkpoint();
    const bool helps = !checkpoint.progress().out_of_space;
    const auto percent = std::max(helps ? pressure_percent(checkpoint.bytes(), checkpoint.levels().pressure) : 0,
                                  shortage_.pressure_percent);
    if (std::exchange(pressure_percent_, percent) != percent) step(core::Backpressure{percent});
}

void Server::execute_outputs() {
    for (auto& output : driver_->ready().items) std::visit([this](auto& one) { execute(one); }, output);
    driver_->advance();
    batch_.reset();
}

void Server::finish_batch() {
    if (!batch_) return;
    const auto frames = batch_->frames;
    report_pressure();
    execute_outputs();
    learn_disk_facts();
    oracle_.batch_end(core(), disk_facts_, now(), frames);
    flush();
    if (up() && core().has_work()) schedule_deferred_work();
}

/// Replies have left already, because their order among the other sockets takes no virtual time.
void Server::flush() {
    const auto inspect = core().inspect();
    const auto plan = server::plan_flush({.outstanding = inspect.outstanding(),
                                          .unflushed = unflushed_.size(),
                                          .delayed = throttle_.leader_link() == LinkId::kNone && delay_flush(),
                                          .committed = zxid_flushed_ != inspect.zxid_applied()});
    zxid_flushed_ = inspect.zxid_applied();
    if (plan.log) flush_log();
    if (plan.peers)
        for (auto& [link, peer] : peers_) flush_link(link, peer);
    begin_jobs();
}

bool Server::delay_flush() {
    if (unflushed_.empty()) return false;
    storage::CommitDelay::Batch batch{.records = unflushed_.size()};
    for (const auto& record : unflushed_) batch.bytes += record.txn.size();
    const auto left = commit_delay_.wait(stage_.queue.now(), batch);
    if (left.count() == 0) return false;
    if (!std::exchange(commit_timer_runs_, true))
        after(std::chrono::ceil<Duration>(left), [this] {
            commit_timer_runs_ = false;
            input([this] { open_batch(); });
        });
    return true;
}

/// Now and then much happens between two slices.
void Server::schedule_deferred_work() {
    if (std::exchange(goes_on_, true)) return;
    after(stage_.random.mostly_short(Duration(10), milliseconds(2)), [this] {
        input([this] {
            goes_on_ = false;
            step(core::RunDeferredWork{});
        });
    });
}

}  // namespace zabd::sim
