#include "server/hot_restart/shell.hpp"

#include "base/system/file_call.hpp"
#include "server/hot_restart/protocol.hpp"
#include "server/system/server_log.hpp"

#include <algorithm>
#include <utility>

namespace zabd::server::hot_restart {

constexpr Millis kReopeningCheckUsual{2};  // without TLS and Kerberos. A slower check ends in a later batch

bool HotRestartShell::serves() const {
    const auto status = core_.inspect().status();
    return status.serving && status.state != core::ServerState::kReadOnly && !core_.inspect().backlogged() &&
           server_.listens();
}

void HotRestartShell::cancel() {
    ended_ = true;
    if (preload_) preload_->cancel();
    preload_.reset();
    if (candidate_) candidate_->successor.refuse("it was told to stop");
    candidate_.reset();
    if (sender_) sender_->cancel();
    sender_.reset();
}

std::string HotRestartShell::why_not_now(const std::string& objection) const {
    if (storage_.disk_is_full()) return "its disk is full, so both processes might fail to reopen the data";
    if (!serves()) return "it does not serve clients now";
    const auto& ensemble = config_.ensemble;
    const auto& members = core_.inspect().members().committed().lines.servers;  // none unless they can change
    if (ensemble && !members.empty() && !members.contains(ensemble->self))
        return "it has been removed from its ensemble, so both processes might fail to rejoin it";
    return objection;
}

std::string HotRestartShell::why_busy(const Successor& successor) const {
    if (ended_) return "it is stopping";
    if (is_sending() || (preload_ && preload_->process() != successor.process()))
        return "another hot restart is in progress";
    return "";
}

bool HotRestartShell::begin_preload(Successor successor, const std::string& objection) {
    advance_preload(objection);  // the process of an earlier preload may just have exited
    if (const auto why = why_busy(successor); !why.empty()) {
        successor.refuse(why);
        return false;
    }
    if (const auto why = why_not_now(objection); !why.empty()) {
        successor.deny_preload(why);
        return false;
    }
    if (!memory_.fits_twice(config_.log.segment_bytes)) {
        successor.deny_preload("there is not enough free memory for a second process");
        return false;
    }
    feed_.submit(core::FlushImages{});
    feed_.finish_batch();
    preload_.emplace(std::move(successor), config_, storage_, memory_);
    return true;
}

void HotRestartShell::advance_preload(const std::string& objection) {
    if (preload_ && !ended_ && !preload_->advance(why_not_now(objection))) preload_.reset();
}

void HotRestartShell::begin_handover(Successor successor, const std::string& objection,
                                     const std::function<Result<void>()>& check_reopening, RuntimeObserver* http) {
    advance_preload(objection);
    if (const auto why = why_busy(successor); !why.empty()) return successor.refuse(why);
    candidate_.emplace(Candidate{std::move(successor), BackgroundCall<Result<void>>(check_reopening), http});
    (void)candidate_->reopening.done_within(kReopeningCheckUsual);
    advance_candidate();
}

void HotRestartShell::advance_candidate() {
    if (!candidate_) return;
    const bool checked = candidate_->reopening.done();
    const auto wait_max = std::min<Millis>(FileCall::kHangsAfter, step_timeout(config_));
    if (!checked && candidate_->reopening.age() < wait_max) return;
    auto [successor, reopening, http] = *std::exchange(candidate_, std::nullopt);
    const auto could = checked ? reopening.result() : failure(ErrorKind::kIo, "its certificates or its keytab hang");
    if (!could) return successor.refuse("it could not resume if this process failed: " + could.error().where);
    log_info("process={} requests a hot restart", successor.process());
    sender_.emplace(std::move(successor), has_preload(), config_, core_, server_, http);
    feed_.submit(core::FlushImages{});
    feed_.finish_batch();
    if (!has_preload()) storage_.hurry_checkpoint(core_.inspect().zxid_applied());
}

bool HotRestartShell::advance(const std::string& objection) {
    advance_preload(objection);
    advance_candidate();
    if (!sender_ || ended_) return false;
    const auto checkpointed = storage_.checkpoint_corruption().empty() ? storage_.zxid_checkpointed() : kZxidUnknown;
    const bool had_paused = sender_->has_paused();
    const auto state = sender_->advance(checkpointed, why_not_now(objection));
    if (sender_->has_paused() != had_paused) {
        feed_.submit(core::HotRestarting{!had_paused});
        feed_.finish_batch();
        if (!had_paused) return advance(objection);
    }
    if (state == HotRestartSender::State::kDeclined) sender_.reset();
    if (state != HotRestartSender::State::kDrained) return false;
    ended_ = true;
    return true;
}

std::optional<OutgoingHandover> HotRestartShell::finish() {
    return sender_ ? std::optional(std::move(*sender_).collect()) : std::nullopt;
}

}  // namespace zabd::server::hot_restart
