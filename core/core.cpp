#include "core/core.hpp"

#include "base/assert.hpp"
#include "core/core_impl.hpp"
#include "core/look_ahead.hpp"

#include <algorithm>
#include <utility>

namespace zabd::core {

Core::Core(const Options& options, Recovered recovered)
    : impl_(std::make_unique<Impl>(options, std::move(recovered))) {}
Core::~Core() = default;

void Core::step(const Input& input, Outputs& out) {
    std::visit([&](const auto& event) { impl_->on(event, out); }, input);
    impl_->settle(out);
}

void Core::expect(std::string_view frames) const {
    prefetch_for_requests(frames, impl_->pipeline_.state().tree, impl_->pipeline_.overlay());
}

void Core::for_each_images(const ImagesVisitor& visit) const {
    visit_whole_images(impl_->pipeline_.state(), impl_->pipeline_.sessions(), zxid_applied(), visit);
}

Core::Impl::Impl(const Options& options, Recovered recovered)
    : options_(options),
      pipeline_(
          options, std::move(recovered), [this](const wire::TxnHeader& header, Outputs& out) { applied(header, out); },
          [this](zab::Output&& output, Outputs& out) { carry_out(std::move(output), out); }),
      member_({options_, now_, pipeline_, status_},
              {.session_of = [this](ConnectionId connection) { return clients_.session_of(connection); },
               .session_moved = [this](SessionId session, Outputs& out) { clients_.disconnect(session, out); },
               .write_refused = [this](SessionId session, Xid xid, wire::ErrorCode error,
                                       Outputs& out) { clients_.refused(session, xid, error, out); }}),
      clients_({options_, now_, pipeline_, status_}, member_),
      reaper_(options) {}

// --- time ------------------------------------------------------------------------------------------------------------

void Core::Impl::on(const TimeIs& time, Outputs& out) {
    ZABD_ASSERT(time.now.monotonic >= now_.monotonic);
    // A small correction does not make ctime and mtime go back. After a larger one they would stand still for as long
    // as the clock was ahead, and nobody could find a moment of that time in the log.
    constexpr std::int64_t kWaitedOutMs = 1000;
    const auto back_ms = std::to_underlying(now_.wall) - std::to_underlying(time.now.wall);
    now_ = {time.now.monotonic, back_ms > 0 && back_ms <= kWaitedOutMs ? now_.wall : time.now.wall};
    pipeline_.set_time(now_.monotonic);
    if (!started_) start(out);
    pipeline_.step_zab(zab::Tick{}, out);
    member_.review_if_due(out);
    clients_.time_passed(out);
    expire_sessions(out);
    reap(out);
    pipeline_.put_checkpoint_if_due(out);
}

void Core::Impl::start(Outputs& out) {
    started_ = true;
    started_at_ = now_.monotonic;
    member_.start();
    clients_.begin_session_ids();
    // An ephemeral whose session is not open would stay for ever. Our own history never has one.
    pipeline_.state().tree.for_each_ephemeral_owner(
        [&](SessionId owner) { ZABD_ASSERT(pipeline_.sessions().is_open(owner)); });
    pipeline_.step_zab(zab::Start{}, out);
    pipeline_.put_checkpoint(out);
}

void Core::Impl::expire_sessions(Outputs& out) {
    // A leader that does not hear from its quorum may miss what sessions do elsewhere (hazard Z-64).
    if (!member_.available() || !member_.leads() || !pipeline_.zab().hears_quorum()) return;
    for (const auto session : member_.expired_sessions()) {
        // The epoch's last number has been given. The next leader gives all sessions their full time again.
        if (!member_.available()) return;
        if (!pipeline_.accepts(session)) continue;  // it is being closed already
        ++status_.sessions_expired;
        out.items.emplace_back(Event{Event::Kind::kSessionExpired, session, pipeline_.zxid_applied(), {}});
        expired_here_.insert(session);
        pipeline_.submit_close_session({.session = session, .time = now_.wall}, out);
    }
}

bool Core::Impl::may_reap() const {
    return member_.available() && member_.leads() && pipeline_.has_room(LogUse::kWrite);
}

void Core::Impl::submit_reaping(std::string_view path, Outputs& out) {
    pipeline_.submit({.time = now_.wall}, wire::OpCode::kDeleteContainer, wire::encoded(wire::PathRequest{path}), out);
}

void Core::Impl::reap(Outputs& out) {
    while (may_reap()) {
        const auto path = reaper_.next(pipeline_.state().tree, now_);
        if (!path) return;
        const auto zxid = pipeline_.zab().next_zxid();
        submit_reaping(*path, out);
        out.items.emplace_back(Event{Event::Kind::kReaped, SessionId::kNone, zxid, *path});
    }
}

/// A transaction that changes nothing follows the key. Once it is committed, a member that has missed both cannot be
/// elected.
void Core::Impl::on(const RenewKey& renew, Outputs& out) {
    pipeline_.step_zab(renew, out);
    if (may_reap()) submit_reaping("/zookeeper", out);
}

// --- the log and snapshots -------------------------------------------------------------------------------------------

void Core::Impl::on(const LogRecovered& recovered, Outputs& out) {
    ZABD_ASSERT(!started_);
    pipeline_.on(recovered, out);
}

void Core::Impl::on(const LogDurable& durable, Outputs& out) {
    pipeline_.on_durable(durable.up_to);
    pipeline_.step_zab(durable, out);
}

void Core::Impl::on(const SnapshotInstalled& installed, Outputs& out) {
    pipeline_.finish_replacement();
    member_.state_replaced();
    clients_.state_replaced(out);
    pipeline_.step_zab(installed, out);
}

// --- what the pipeline hands back ------------------------------------------------------------------------------------

void Core::Impl::carry_out(zab::Output&& output, Outputs& out) {
    std::visit(
        [&](auto& asked) {
            if constexpr (requires { member_.carry_out(asked, out); }) {
                member_.carry_out(asked, out);
            } else if constexpr (std::is_same_v<std::decay_t<decltype(asked)>, zab::RoleChanged>) {
                change_role(asked, out);
            } else {
                fatal("the pipeline carries this out itself");
            }
        },
        output);
}

void Core::Impl::change_role(const zab::RoleChanged& changed, Outputs& out) {
    if (member_.serving()) {
        member_.stop_serving();
        clients_.leader_lost();
        expired_here_.clear();
    }
    member_.change_role(changed, out);
    if (!changed.serving) return;
    clients_.leader_found(member_.begin_serving(), out);
}

void Core::Impl::applied(const wire::TxnHeader& header, Outputs& out) {
    clients_.remember_events(header.zxid > pipeline_.zab().hard_state().fuzzy_until);
    if (!started_) return;
    member_.applied(header, out);
    clients_.applied(header, expired_here_.erase(header.session) != 0, out);
    if (header.type == wire::OpCode::kCloseSession) clients_.disconnect(header.session, out);
    if (pipeline_.alone()) clients_.release_syncs(out);  // a write behind a sync may be the next to be applied
}

void Core::Impl::settle(Outputs& out) {
    member_.note_election();
    clients_.follow_key(out);
    member_.handle_deferred(out);
    clients_.use_answers(out);
    clients_.release_syncs(out);
    member_.answer_learners(out);
    clients_.take_up_held(out);
    member_.note_requests_handled();
}

}  // namespace zabd::core
