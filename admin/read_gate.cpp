#include "admin/read_gate.hpp"

#include "admin/ask.hpp"
#include "admin/body.hpp"
#include "admin/caller_sessions.hpp"
#include "admin/reply.hpp"
#include "core/inspect/inspect.hpp"
#include "znode/credentials.hpp"

#include <utility>

namespace zabd::admin {
namespace {

bool has_end_mark(const core::Inspector& member, SessionId session) {
    const wire::Id super{"super", ""};
    return member.node(znode::end_mark_path(session), {&super, 1}).error == wire::ErrorCode::kOk;
}

}  // namespace

bool ReadGate::must_be_linearizable(const Route& route, http::Request& request) {
    constexpr const char* kParameter = "linearizable";
    if (!request.query.contains(kParameter)) return route.reads_state;
    const bool wanted = Parameters(request).flag(kParameter);
    request.query.erase(kParameter);
    return wanted || (route.reads_state && request.query.contains("after"));
}

boost::asio::awaitable<void> ReadGate::confirm() const {
    if (!config_.ensemble && has_quorum_) co_return;  // a standalone server has applied all that it has acknowledged
    bool confirmed = false;
    auto barrier = begin_on_core(queries_, [&confirmed](server::CommandContext& context, Resume resume) {
        context.add_read_barrier([&confirmed, resume = std::move(resume)](bool passed) mutable {
            confirmed = passed;
            resume();
        });
    });
    co_await std::move(barrier);
    if (!confirmed)
        throw RequestFailed{error_reply(503, "NotServing",
                                        "this server has no quorum or lags behind: try another member. A read that "
                                        "does not wait may add linearizable=false for a stale answer")};
}

boost::asio::awaitable<void> ReadGate::require_open(SessionId session) const {
    const auto is_open = [session](server::QueryContext& context) {
        const auto member = context.core().inspect();
        return member.session(session).has_value() && !has_end_mark(member, session);
    };
    bool open = co_await ask(queries_, is_open);
    if (open) co_return;
    co_await confirm();  // this member may not have applied the session's creation yet
    open = co_await ask(queries_, is_open);
    if (open) co_return;
    co_await refuse_revoked(session);
    throw RequestFailed{session_ended_reply()};
}

boost::asio::awaitable<void> ReadGate::refuse_revoked(SessionId session) const {
    const auto query = [session](server::QueryContext& context) {
        return has_end_mark(context.core().inspect(), session);
    };
    const bool revoked = co_await ask(queries_, query);
    if (revoked)
        throw RequestFailed{error_reply(410, "SessionExpired",
                                        "the session's credential has been revoked. It loses its locks and ephemeral "
                                        "nodes when its timeout has passed")};
}

void ReadGate::mark_unconfirmed(http::Response& response) const {
    if (config_.ensemble) response.headers.emplace_back(kStaleHeader, has_quorum_ ? "unconfirmed" : "no-quorum");
}

}  // namespace zabd::admin
