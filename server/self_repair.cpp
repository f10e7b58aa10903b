#include "server/self_repair.hpp"

#include "base/text.hpp"
#include "server/stored_state.hpp"
#include "storage/recovery.hpp"
#include "wire/ensemble_key.hpp"
#include "zab/members.hpp"

#include <spdlog/spdlog.h>

#include <thread>

namespace zabd::server {
namespace {

constexpr milliseconds kReviewRound{500};
constexpr std::chrono::hours kRepairPause{24};

void move_data_aside(const Config& config) {
    const auto moved = storage::quarantine_data({.data_root = config.data_dir, .log_root = config.log_dir});
    if (moved) return spdlog::warn("moved log and checkpoint to {}; the leader will send new ones", moved->string());
    spdlog::error("cannot move the data to quarantine: {}", moved.error().where);
    std::this_thread::sleep_for(std::chrono::seconds{1});  // an old copy comes here again at once
}

/// Empty if a majority of them may be no quorum: with groups, and during a change.
std::set<ServerId> majority_voters(const zab::Members& members) {
    const auto& membership = members.committed().membership;
    const bool plain = !members.proposed() && membership.has_quorums_of(zab::Membership(membership.voters()));
    return plain ? membership.voters() : std::set<ServerId>();
}

}  // namespace

SelfRepair::SelfRepair(const Config& config, const core::Core& core, const HardState& hard_state, LastRepair& last,
                       std::function<void(DataAccess::Work)> reopen)
    : config_(config),
      core_(core),
      hard_state_(hard_state),
      last_(last),
      reopen_(std::move(reopen)),
      review_(config.ensemble->self) {
    const auto log_end = core.status().zxid_proposed;
    if (hard_state.has_history && log_end >= hard_state.fuzzy_until) start_ = standing_at(log_end);
}

backup::Standing SelfRepair::standing_at(Zxid zxid) const {
    return {static_cast<std::int64_t>(wire::ensemble_number(hard_state_.secret).value_or(0)), hard_state_.current_epoch,
            zxid};
}

std::string SelfRepair::with_report(ServerId to, std::string_view notification) const {
    return std::string(notification) + backup::report_trailer(review_.report_for(to));
}

std::string_view SelfRepair::on_frame(ServerId from, std::string_view frame) {
    if (const auto report = backup::cut_report(frame)) {
        reporting_.insert(from);
        review_.on_report(from, *report);
        if (start_ && core_.members().committed().membership.votes(from) && backup::is_old_copy(*start_, *report))
            on_old_copy(fmt::format(
                "this member's directory is an old copy: it has epoch={} zxid={}, but server={} knew it at epoch={} "
                "zxid={}",
                start_->epoch, hex(start_->zxid), number_of(from), report->receiver.epoch, hex(report->receiver.zxid)));
    }
    return repairing_ ? std::string_view() : frame;
}

void SelfRepair::on_old_copy(const std::string& why) {
    if (config_.backup.repairs) return repair(why, false);
    if (std::exchange(repairing_, true)) return;
    last_.refusal = why + ". It must not vote, and zabd.scrub.repair=false: start it with an empty directory";
    reopen_({});
}

std::set<ServerId> SelfRepair::on_tick(const std::string& damage) {
    const auto now = std::chrono::steady_clock::now();
    if (now - round_at_ < kReviewRound) return {};
    round_at_ = now;
    const auto before = review_.differing();
    begin_round(!damage.empty());
    for (const auto& [server, zxid] : review_.differing())
        if (!before.contains(server))
            spdlog::warn("the tree differs from that of server={} at zxid={}", number_of(server), hex(zxid));
    if (review_.needs_repair() && config_.backup.repairs && (!last_.at || now - *last_.at > kRepairPause)) {
        last_.at = now;
        repair(damage.empty() ? "this member's tree differs from the majority's" : "this member's files are damaged",
               damage.empty());
    }
    return reporting_;
}

void SelfRepair::begin_round(bool damaged) {
    const auto status = core_.status();
    if (!status.serving || status.state == core::ServerState::kReadOnly ||
        status.zxid_applied < hard_state_.fuzzy_until)
        return review_.next_round({});
    start_.reset();  // before the others hear how far it has come since
    auto digests = core_.inspect().digests();
    digests.push_back({status.zxid_applied, status.digest});
    review_.next_round(
        {standing_at(status.zxid_applied), std::move(digests), damaged, majority_voters(core_.members())});
}

void SelfRepair::add_figures(CheckFigures& figures) const {
    figures.members_agreeing = review_.agreeing().size();
    figures.members_differing = review_.differing().size();
    figures.repairs = last_.count;
}

void SelfRepair::repair(const std::string& why, bool keeps_state) {
    if (std::exchange(repairing_, true)) return;
    spdlog::error("{}. It repairs itself, and does not vote until it has a leader's state", why);
    reopen_([this, keeps_state] {
        if (keeps_state)
            last_.odd_state = read_stored_state(config_.data_dir, config_.log_dir).value_or(StoredState{}).state;
        ++last_.count;
        move_data_aside(config_);
    });
}

}  // namespace zabd::server
