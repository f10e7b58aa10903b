// POST and DELETE /api/v1/locks/PATH and elections/PATH. A request visits its session only to enter the queue. It waits
// through the caller's shared session (own_clients.hpp).
#include "admin/api/writer.hpp"
#include "admin/body.hpp"
#include "admin/locks/lock_claim.hpp"
#include "admin/owned_sessions.hpp"
#include "admin/reply.hpp"
#include "admin/waiting_room.hpp"
#include "client/next_event.hpp"
#include "znode/path.hpp"

#include <boost/system/system_error.hpp>
#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <chrono>
#include <functional>
#include <optional>
#include <utility>

namespace zabd::admin {
namespace {

namespace asio = boost::asio;
using nlohmann::json;

std::string queue_path_of(const Call& call) {
    auto path = "/" + call.rest;
    if (path == "/" || !znode::valid_path(path)) throw BadRequest{path + ": not a valid path for a lock"};
    return path;
}

http::Response interrupted_reply(std::string_view path) {
    return error_reply(503, "NotServing",
                       fmt::format("{}: this server cannot go on, and the session may have a node in the queue: "
                                   "repeat the request at another member",
                                   path));
}

http::Response queue_failure_reply(const std::error_code& error, std::string_view path) {
    const bool refused = error == client::Errc::kSystemError;
    const bool interrupted = !refused && (client::is_retryable(error) || error == client::Errc::kClosed);
    return interrupted ? interrupted_reply(path) : failure_reply(error, path);
}

/// A request from its entry into the queue to its answer.
class LockWait {
public:
    using Clock = std::chrono::steady_clock;

    LockWait(Services& services, const Call& call, LockClaim claim, SessionId session, Clock::time_point deadline)
        : services_(services), call_(call), claim_(std::move(claim)), session_(session), deadline_(deadline) {}

    /// If it throws, the node stays, and a repeated request keeps its place.
    asio::awaitable<http::Response> answer(client::Handle shared) {
        for (;;) {
            auto watch = shared.make_watch();
            const auto standing = co_await claim_.look(shared, watch);
            if (standing == LockClaim::Standing::kGone) co_return co_await gone_reply();
            if (standing == LockClaim::Standing::kFirst) co_return co_await grant_reply(shared);
            auto refusal = reason_to_give_up(standing);
            if (!refusal) {
                co_await next_change(watch);
                continue;
            }
            const auto writer = co_await writer_for(services_, call_.caller);  // anew, for the audit log's names
            if (!writer) co_return interrupted_reply(path());
            const bool done = co_await claim_.give_up(*writer);
            if (done) co_return std::move(*refusal);
        }
    }

private:
    /// nullopt: the request may wait, and has a seat.
    std::optional<http::Response> reason_to_give_up(LockClaim::Standing standing) {
        if (standing == LockClaim::Standing::kMixed)
            return error_reply(409, "MixedContenders",
                               path() + ": Curator and kazoo clients use this path, and ignore each other");
        if (Clock::now() >= deadline_ || call_.request.hung_up())
            return error_reply(409, "NotGranted",
                               fmt::format("{}: the wait is over, and {} holds it", path(), claim_.holder()));
        if (!seat_) seat_ = services_.waiting_locks.enter();
        if (!seat_) return services_.waiting_locks.full_reply();
        return std::nullopt;
    }

    /// Or the deadline, or the caller's leaving.
    asio::awaitable<void> next_change(client::Watch& watch) const {
        while (Clock::now() < deadline_ && !call_.request.hung_up()) {
            const auto until = std::min<Clock::time_point>(deadline_, Clock::now() + kWaitStep);
            const auto event = co_await client::next_until(watch, until);
            if (event) co_return;
        }
    }

    asio::awaitable<http::Response> grant_reply(client::Handle shared) const {
        const auto token = co_await claim_.token(std::move(shared));
        if (!token) co_return co_await gone_reply();
        const json answer{
            {"path", path()}, {"node", claim_.node()}, {"session", hex(session_)}, {"token", hex(*token)}};
        co_return json_reply(answer);
    }

    asio::awaitable<http::Response> gone_reply() const {
        const bool open = co_await services_.owned_sessions.is_open(session_);
        if (!open) co_return session_ended_reply();
        co_return error_reply(409, "ContenderGone", claim_.node() + ": the node was deleted during the wait");
    }

    [[nodiscard]] std::string path() const { return std::string(znode::parent_path(claim_.node())); }

    Services& services_;
    const Call& call_;
    LockClaim claim_;
    SessionId session_;
    Clock::time_point deadline_;
    WaitingRoom::Seat seat_;
};

asio::awaitable<http::Response> request_grant(Services& services, bool election, Call call) {
    Parameters(call.request).finish();
    auto body = Body::or_empty(call.request.body);
    const LockClaim::Wanted wanted{.path = queue_path_of(call),
                                   .election = election,
                                   .identifier = body.text("identifier").value_or(call.request.remote_address)};
    const client::Millis limit{body.number("wait_ms", 0, kWaitMsMax).value_or(kWaitMsDefault)};
    body.finish();
    const auto deadline = LockWait::Clock::now() + limit;
    auto visit = co_await services.owned_sessions.visit(call);
    if (!visit) co_return visit.error();
    const auto shared = co_await writer_for(services, call.caller);
    if (!shared) co_return unable_reply();
    try {
        const auto session = (*visit)->session_id();
        auto claim = co_await LockClaim::enter(**visit, wanted);
        visit->reset();
        LockWait wait(services, call, std::move(claim), session, deadline);
        co_return co_await wait.answer(*shared);
    } catch (const boost::system::system_error& failure) {
        co_return queue_failure_reply(failure.code(), wanted.path);
    }
}

asio::awaitable<http::Response> release_grant(Services& services, Call call) {
    const auto path = queue_path_of(call);
    if (!call.request.body.empty()) throw BadRequest{"a DELETE request cannot have a body"};
    Parameters parameters(call.request);
    const auto token = parameters.zxid("token");
    parameters.finish();
    const auto visit = co_await services.owned_sessions.visit(call);
    if (!visit) co_return visit.error();
    try {
        const bool released = co_await release_lock(**visit, path, token);
        const json answer{{"path", path}, {"released", released}};
        co_return json_reply(answer);
    } catch (const boost::system::system_error& failure) {
        co_return queue_failure_reply(failure.code(), path);
    }
}

}  // namespace

void add_grant_routes(Router& router, Services& services) {
    for (const bool election : {false, true}) {
        const auto* pattern = election ? "/api/v1/elections/*" : "/api/v1/locks/*";
        router.add(
            {"POST", pattern, AccessRole::kOperator, std::bind_front(request_grant, std::ref(services), election)});
        router.add({"DELETE", pattern, AccessRole::kOperator, std::bind_front(release_grant, std::ref(services))});
    }
}

}  // namespace zabd::admin
