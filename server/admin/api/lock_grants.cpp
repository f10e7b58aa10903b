// POST and DELETE /api/v1/locks/PATH and elections/PATH. A request attaches its session only to enter the queue. It
// waits through the caller's shared session, so a wait neither keeps the session alive nor delays its renewals.
#include "base/number.hpp"
#include "client/watch.hpp"
#include "recipes/lock_algorithm.hpp"
#include "server/admin/body.hpp"
#include "server/admin/caller_sessions.hpp"
#include "server/admin/locks/lock_claim.hpp"
#include "server/admin/long_poll_limiter.hpp"
#include "server/admin/reply.hpp"
#include "znode/path.hpp"

#include <boost/system/system_error.hpp>
#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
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

http::Response queue_failure_reply(const boost::system::system_error& failure, std::string_view path) {
    const std::error_code error = failure.code();
    if (error == client::Errc::kBadArguments)
        return error_reply(409, "NotGranted", failure.what());  // see SequenceReset
    const bool refused = error == client::Errc::kSystemError;
    const bool interrupted = !refused && (client::is_retryable(error) || error == client::Errc::kClosed);
    if (!interrupted) return failure_reply(error, path);
    return error_reply(503, "NotServing",
                       fmt::format("{}: the request was interrupted, and the session may have a node in the queue: "
                                   "retry at another member",
                                   path));
}

/// Runs recipes/lock_algorithm.hpp for one request.
class GrantRequest {
public:
    GrantRequest(Services& services, const Call& call, recipes::Purpose purpose, std::string identifier)
        : services_(services),
          call_(call),
          path_(queue_path_of(call)),
          purpose_(purpose),
          identifier_(std::move(identifier)) {}

    /// If this throws, the node stays, so a retry keeps its position in the queue.
    asio::awaitable<http::Response> answer(recipes::Deadline deadline) {
        using State = recipes::QueuePlace::State;
        const recipes::CreateContender create = std::bind_front(&GrantRequest::claim, this);
        const recipes::ReplaceTwin replace = std::bind_front(&GrantRequest::replace_twin, this);
        const recipes::AwaitDeletion wait = std::bind_front(&GrantRequest::await_change, this);
        const recipes::LockOptions options{.container_parents = true};
        co_await attach();
        const auto shared = co_await services_.sessions.shared(call_.caller);
        const bool entered = co_await recipes::enter_queue(*shared, path_, options, deadline, create, wait);
        if (!entered) co_return not_granted_reply("its sequence counter is exhausted until it has no children");
        for (;;) {
            const auto place = co_await recipes::await_turn(*shared, claim_->node(), deadline, replace, wait);
            owner_.reset();
            if (place.state == State::kGone) co_return co_await gone_reply();
            if (place.state == State::kFirst) co_return co_await grant_reply(*shared);
            const bool done = co_await claim_->withdraw(*shared, place);
            if (!done) continue;
            if (place.state == State::kBehind) co_return not_granted_reply(place.holder + " holds it");
            co_return error_reply(409, "MixedContenders",
                                  path_ + ": Curator and kazoo clients use this path, and ignore each other");
        }
    }

private:
    asio::awaitable<void> attach() {
        if (owner_) co_return;
        owner_ = co_await services_.sessions.attach(call_);
        session_ = owner_->session_id();
    }

    asio::awaitable<void> claim() {
        co_await attach();
        claim_ = co_await LockClaim::enter(*owner_, path_, purpose_, identifier_);
    }

    asio::awaitable<void> replace_twin(std::string former, std::string twin) {
        co_await attach();
        co_await recipes::replace_twin(*owner_, former, twin, identifier_, client::open_acl());
    }

    /// Unlike recipes::await_deletion(), this needs a permit. It also returns when our own node is deleted, this server
    /// loses its quorum, or the caller disconnects.
    asio::awaitable<bool> await_change(client::Handle shared, std::string node, recipes::Deadline deadline) {
        owner_.reset();
        const auto over = [&] { return recipes::has_passed(deadline) || call_.request.hung_up(); };
        if (over()) co_return false;
        if (!permit_) permit_ = services_.waiting_locks.try_acquire();
        limit_reached_ = !permit_;
        if (limit_reached_) co_return false;
        auto watch = shared.make_watch();
        const client::ReadOptions watched{.watch = &watch};
        auto present = co_await shared.exists(node, watched);
        if (present && claim_) present = co_await shared.exists(claim_->node(), watched);
        while (present && !over()) {
            const auto until = std::min(deadline, recipes::deadline_in(kPollInterval));
            const auto event = co_await client::next_until(watch, until);
            if (event) break;
        }
        co_return true;
    }

    asio::awaitable<http::Response> grant_reply(client::Handle shared) const {
        const auto stat = co_await shared.exists(claim_->node());
        if (!stat) co_return co_await gone_reply();
        const json granted{{"path", path_},
                           {"node", claim_->node()},
                           {"session", hex(session_)},
                           {"token", hex(stat->czxid)},
                           {"fencing_token", std::to_string(stat->czxid.value)}};
        co_return json_reply(granted);
    }

    asio::awaitable<http::Response> gone_reply() const {
        const bool open = co_await services_.sessions.is_open(session_);
        if (!open) co_return session_ended_reply();
        co_return error_reply(409, "ContenderGone", claim_->node() + ": the node was deleted during the wait");
    }

    [[nodiscard]] http::Response not_granted_reply(std::string_view obstacle) const {
        if (limit_reached_) return services_.waiting_locks.full_reply();
        return error_reply(409, "NotGranted", fmt::format("{}: the wait timed out, and {}", path_, obstacle));
    }

    Services& services_;
    const Call& call_;
    std::string path_;
    recipes::Purpose purpose_;
    std::string identifier_;
    std::shared_ptr<client::Client> owner_;  // the attached session; released before each wait
    SessionId session_ = SessionId::kNone;
    std::optional<LockClaim> claim_;
    LongPollLimiter::Permit permit_;
    bool limit_reached_ = false;
};

asio::awaitable<http::Response> request_grant(Services& services, bool election, Call call) {
    Parameters(call.request).finish();
    auto body = Body::or_empty(call.request.body);
    GrantRequest request(services, call, election ? recipes::Purpose::kLatch : recipes::Purpose::kLock,
                         body.text("identifier").value_or(call.request.remote_address));
    const client::Millis wait_max{body.number("wait_ms", 0, kWaitMsMax).value_or(kWaitMsDefault)};
    body.finish();
    try {
        co_return co_await request.answer(recipes::deadline_in(wait_max));
    } catch (const boost::system::system_error& failure) {
        co_return queue_failure_reply(failure, queue_path_of(call));
    }
}

asio::awaitable<http::Response> release_grant(Services& services, Call call) {
    const auto path = queue_path_of(call);
    if (!call.request.body.empty()) throw BadRequest{"a DELETE request cannot have a body"};
    Parameters parameters(call.request);
    const auto decimal = parse_number<std::uint64_t>(parameters.text("token").value_or(""));
    const auto token = decimal ? Zxid{*decimal} : parameters.zxid("token");
    parameters.finish();
    const auto owner = co_await services.sessions.attach(call);
    try {
        const bool released = co_await release_lock(*owner, path, token);
        const json answer{{"path", path}, {"released", released}};
        co_return json_reply(answer);
    } catch (const boost::system::system_error& failure) {
        co_return queue_failure_reply(failure, path);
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
