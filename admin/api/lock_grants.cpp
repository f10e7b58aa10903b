// POST and DELETE /api/v1/locks/PATH and elections/PATH. A request visits its session only to enter the queue. It waits
// through the caller's shared session (caller_sessions.hpp).
#include "admin/body.hpp"
#include "admin/caller_sessions.hpp"
#include "admin/locks/lock_claim.hpp"
#include "admin/reply.hpp"
#include "admin/waiting_room.hpp"
#include "client/as_value.hpp"
#include "client/next_event.hpp"
#include "client/recreate.hpp"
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

constexpr int kEntryAttemptsMax = 8;  // a reset of the sequence counter takes three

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

/// How long a request may wait, and its seat while it does.
class WaitLimit {
public:
    WaitLimit(const WaitingRoom& room, const Call& call, client::Millis limit)
        : room_(room), call_(call), deadline_(Clock::now() + limit) {}

    /// nullopt: the request may wait, and has a seat.
    std::optional<http::Response> refusal(std::string_view path, std::string_view obstacle) {
        if (over()) return error_reply(409, "NotGranted", fmt::format("{}: the wait is over, and {}", path, obstacle));
        if (!seat_) seat_ = room_.enter();
        if (!seat_) return room_.full_reply();
        return std::nullopt;
    }

    /// Or the deadline, or the caller's leaving.
    asio::awaitable<void> next_change(client::Watch& watch) const {
        while (!over()) {
            const auto until = std::min<Clock::time_point>(deadline_, Clock::now() + kWaitStep);
            const auto event = co_await client::next_until(watch, until);
            if (event) co_return;
        }
    }

private:
    using Clock = std::chrono::steady_clock;

    [[nodiscard]] bool over() const { return Clock::now() >= deadline_ || call_.request.hung_up(); }

    const WaitingRoom& room_;
    const Call& call_;
    Clock::time_point deadline_;
    WaitingRoom::Seat seat_;
};

/// A request whose contender is refused, because the sequence counter of the lock's node is exhausted.
class CounterReset {
public:
    CounterReset(Services& services, const Call& call, std::string path, WaitLimit& limit)
        : services_(services), call_(call), path_(std::move(path)), limit_(limit) {}

    /// Waits until the queue is empty, and resets the counter. nullopt: try to enter again.
    asio::awaitable<std::optional<http::Response>> after_refusal(client::Handle shared) {
        for (;;) {
            auto watch = shared.make_watch();
            const client::ReadOptions watched{.watch = &watch};
            const auto [error, queue] = co_await shared.children(path_, watched, client::kAsValue);
            if (error == client::Errc::kNoNode) co_return std::nullopt;
            if (error) throw boost::system::system_error(error);
            // A node that was not seen before the refusal may be the replacement, which another request has made.
            if (std::exchange(czxid_seen_, queue.stat.czxid) != queue.stat.czxid) co_return std::nullopt;
            if (queue.names.empty()) break;
            auto refusal = limit_.refusal(path_, "its sequence counter is exhausted until it has no children");
            if (refusal) co_return refusal;
            co_await limit_.next_change(watch);
        }
        const auto writer = co_await services_.sessions.shared(call_.caller);  // anew, for the audit log's names
        co_await client::recreate_node(*writer, path_);
        co_return std::nullopt;
    }

private:
    Services& services_;
    const Call& call_;
    std::string path_;
    WaitLimit& limit_;
    Zxid czxid_seen_;
};

/// A request from its entry into the queue to its answer.
class LockWait {
public:
    LockWait(Services& services, const Call& call, LockClaim claim, SessionId session, WaitLimit& limit)
        : services_(services), call_(call), claim_(std::move(claim)), session_(session), limit_(limit) {}

    /// If it throws, the node stays, and a repeated request keeps its place.
    asio::awaitable<http::Response> answer(client::Handle shared) {
        for (;;) {
            auto watch = shared.make_watch();
            const auto standing = co_await claim_.look(shared, watch);
            if (standing == LockClaim::Standing::kGone) co_return co_await gone_reply();
            if (standing == LockClaim::Standing::kFirst) co_return co_await grant_reply(shared);
            auto refusal = reason_to_give_up(standing);
            if (!refusal) {
                co_await limit_.next_change(watch);
                continue;
            }
            const auto writer = co_await services_.sessions.shared(call_.caller);  // anew, for the audit log's names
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
        return limit_.refusal(path(), claim_.holder() + " holds it");
    }

    asio::awaitable<http::Response> grant_reply(client::Handle shared) const {
        const auto token = co_await claim_.token(std::move(shared));
        if (!token) co_return co_await gone_reply();
        const json answer{
            {"path", path()}, {"node", claim_.node()}, {"session", hex(session_)}, {"token", hex(*token)}};
        co_return json_reply(answer);
    }

    asio::awaitable<http::Response> gone_reply() const {
        const bool open = co_await services_.sessions.is_open(session_);
        if (!open) co_return session_ended_reply();
        co_return error_reply(409, "ContenderGone", claim_.node() + ": the node was deleted during the wait");
    }

    [[nodiscard]] std::string path() const { return std::string(znode::parent_path(claim_.node())); }

    Services& services_;
    const Call& call_;
    LockClaim claim_;
    SessionId session_;
    WaitLimit& limit_;
};

asio::awaitable<http::Response> request_grant(Services& services, bool election, Call call) {
    Parameters(call.request).finish();
    auto body = Body::or_empty(call.request.body);
    const LockClaim::Wanted wanted{.path = queue_path_of(call),
                                   .election = election,
                                   .identifier = body.text("identifier").value_or(call.request.remote_address)};
    const client::Millis wait_max{body.number("wait_ms", 0, kWaitMsMax).value_or(kWaitMsDefault)};
    body.finish();
    WaitLimit limit(services.waiting_locks, call, wait_max);
    CounterReset reset(services, call, wanted.path, limit);
    try {
        for (int attempt = 0; attempt < kEntryAttemptsMax; ++attempt) {
            auto visit = co_await services.sessions.visit(call);
            const auto shared = co_await services.sessions.shared(call.caller);
            const auto session = visit->session_id();
            auto claim = co_await LockClaim::enter(*visit, wanted);
            visit.reset();
            if (claim) {
                LockWait wait(services, call, std::move(*claim), session, limit);
                co_return co_await wait.answer(*shared);
            }
            auto refusal = co_await reset.after_refusal(*shared);
            if (refusal) co_return std::move(*refusal);
        }
        co_return interrupted_reply(wanted.path);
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
    const auto visit = co_await services.sessions.visit(call);
    try {
        const bool released = co_await release_lock(*visit, path, token);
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
