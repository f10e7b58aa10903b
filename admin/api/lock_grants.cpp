// POST and DELETE /api/v1/locks/PATH and elections/PATH. A request attaches its session only to enter the queue. It
// waits through the caller's shared session, so a wait neither keeps the session alive nor delays its renewals.
#include "admin/ask.hpp"
#include "admin/body.hpp"
#include "admin/caller_sessions.hpp"
#include "admin/locks/lock_claim.hpp"
#include "admin/reply.hpp"
#include "admin/waiting/wait.hpp"
#include "base/number.hpp"
#include "recipes/lock_algorithm.hpp"
#include "znode/acl_rules.hpp"
#include "znode/path.hpp"

#include <boost/system/system_error.hpp>
#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <functional>
#include <memory>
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
    if (error == recipes::LockErrc::kOpenPath) return error_reply(409, "OpenPath", failure.what());
    const bool refused = error == client::Errc::kSystemError;
    const bool interrupted = !refused && (client::is_retryable(error) || error == client::Errc::kClosed);
    if (!interrupted) return failure_reply(error, path);
    return error_reply(503, "NotServing",
                       fmt::format("{}: the request was interrupted, and the session may have a node in the queue: "
                                   "retry at another member",
                                   path));
}

/// The ACL goes on the contender and on missing parents. One that shuts the caller out would leave a node in the queue.
wire::AclList lock_acl(Body& body, const Caller& caller) {
    const auto given = body.acl("acl");
    if (!given) return {};
    const auto& acl = *given;
    for (const auto needed : {wire::kCreate, wire::kDelete, wire::kRead, wire::kAdmin}) {
        const auto grants_creator = [&](const wire::Acl& entry) {
            return entry.id.scheme == "auth" && (entry.permissions & needed) != 0;
        };
        if (acl.empty() ||
            (!znode::allowed(acl, needed, caller.identities) && std::ranges::none_of(acl, grants_creator)))
            throw BadRequest{"acl must give the caller the permissions cdra"};
    }
    return acl;
}

/// Runs recipes/lock_algorithm.hpp for one request.
class GrantRequest {
public:
    GrantRequest(Services& services, const Call& call, recipes::Purpose purpose, WorkerName worker,
                 recipes::LockOptions options)
        : services_(services),
          call_(call),
          path_(queue_path_of(call)),
          purpose_(purpose),
          worker_(std::move(worker)),
          options_(std::move(options)) {}

    /// If this throws, the node stays, so a retry keeps its position in the queue.
    asio::awaitable<http::Response> answer(recipes::Deadline deadline) {
        try {
            co_return co_await contend(deadline);
        } catch (const boost::system::system_error& failure) {
            if (failure.code() != client::Errc::kNoAuth || !claim_) throw;
        }
        co_await attach();
        auto leaving = claim_->leave(owner());
        co_await std::move(leaving);
        co_return error_reply(403, "NoAuth",
                              path_ + ": the caller may not read the queue, or the contender before its own");
    }

private:
    asio::awaitable<http::Response> contend(recipes::Deadline deadline) {
        using State = wire::Place::State;
        const recipes::CreateContender create = std::bind_front(&GrantRequest::claim, this);
        const recipes::AwaitEvent wait = std::bind_front(&GrantRequest::next_event, this);
        co_await attach();
        const auto shared = co_await services_.sessions.shared(call_.caller);
        const auto traps = [this](server::QueryContext& context) {
            return context.core().inspect().forbids(path_, wire::kDelete, call_.caller.identities);
        };
        if (const bool trapped = co_await ask(services_.queries, traps); trapped)
            co_return error_reply(403, "NoAuth",
                                  path_ + ": the caller may not delete there, so it could never leave the queue");
        const bool entered = co_await recipes::enter_queue(*shared, path_, options_, deadline, create, wait,
                                                           recipes::Ancestors::kDisposable);
        if (!entered) co_return not_granted_reply("its sequence counter is exhausted until it has no children");
        owner_.reset();
        for (;;) {
            const auto place = co_await await_turn(*shared, deadline);
            owner_.reset();
            if (place.state == State::kGone) co_return co_await gone_reply();
            if (place.state == State::kGranted) co_return grant_reply();
            if (std::exchange(deadline, recipes::kNoWait) != recipes::kNoWait) continue;  // the place may be old
            const bool done = co_await claim_->withdraw(*shared, place);
            if (!done) continue;
            if (place.state == State::kBlocked) co_return not_granted_reply(path_ + "/" + place.holder + " holds it");
            co_return error_reply(409, "MixedContenders",
                                  path_ + ": Curator and kazoo clients use this path, and ignore each other");
        }
    }

    /// If a limit of watches forbids the wait, returns the place at once.
    asio::awaitable<wire::Place> await_turn(client::Handle shared, recipes::Deadline deadline) {
        const recipes::ReplaceTwin replace = std::bind_front(&GrantRequest::replace_twin, this);
        const recipes::AwaitEvent wait = std::bind_front(&GrantRequest::next_event, this);
        try {
            co_return co_await recipes::await_turn(shared, claim_->node(), deadline, replace, wait);
        } catch (const boost::system::system_error& failure) {
            if (failure.code() != client::Errc::kSystemError) throw;
        }
        refusal_ =
            error_reply(503, "TooManyWaiting", path_ + ": a limit of watches is reached, and a wait counts as one");
        co_return co_await recipes::await_turn(shared, claim_->node(), recipes::kNoWait, replace, wait);
    }

    asio::awaitable<void> attach() {
        if (owner_) co_return;
        owner_ = co_await services_.sessions.attach(call_);
        session_ = owner_->session_id();
    }

    [[nodiscard]] LockOwner owner() const { return {*owner_, services_.queries, call_.caller.identities}; }

    asio::awaitable<void> claim() {
        co_await attach();
        auto entering = LockClaim::enter(owner(), path_, purpose_, worker_, options_);
        claim_ = co_await std::move(entering);
    }

    asio::awaitable<void> replace_twin(std::string former, std::string twin) {
        co_await attach();
        co_await recipes::replace_twin(*owner_, former, twin, options_.identifier, options_.acl);
    }

    /// Like client::next_until(), but it also ends when the caller disconnects, or this member cannot serve the wait.
    asio::awaitable<std::optional<client::Event>> next_event(client::Watch& watch, recipes::Deadline deadline) {
        using enum Wait::Outcome;
        owner_.reset();
        const auto arrived = std::make_shared<std::optional<std::pair<boost::system::error_code, client::Event>>>();
        watch.next([arrived, exchange = call_.request.exchange](const auto& error, client::Event event) {
            arrived->emplace(error, std::move(event));
            if (error != client::Errc::kWatchClosed) exchange->wake();
        });
        while (!*arrived) {
            const auto outcome = co_await wait_.next(deadline);
            if (outcome == kInterrupted) recipes::fail(client::Errc::kClosed);
            if (outcome == kRefused) refusal_ = wait_.refusal();
            if (outcome != kLookAgain) co_return std::nullopt;
        }
        recipes::throw_if((*arrived)->first);
        co_return (*arrived)->second;
    }

    [[nodiscard]] http::Response grant_reply() const {
        const json granted{{"path", path_},
                           {"node", claim_->node()},
                           {"session", hex(session_)},
                           {"token", hex(claim_->token())},
                           {"fencing_token", std::to_string(claim_->token().value)}};
        return json_reply(granted);
    }

    asio::awaitable<http::Response> gone_reply() const {
        const bool open = co_await services_.sessions.is_open(session_);
        if (!open) co_return session_ended_reply();
        co_return error_reply(409, "ContenderGone", claim_->node() + ": the node was deleted during the wait");
    }

    [[nodiscard]] http::Response not_granted_reply(std::string_view obstacle) const {
        if (refusal_) return *refusal_;
        return error_reply(409, "NotGranted", fmt::format("{}: the wait timed out, and {}", path_, obstacle));
    }

    Services& services_;
    const Call& call_;
    std::string path_;
    recipes::Purpose purpose_;
    WorkerName worker_;
    recipes::LockOptions options_;
    std::shared_ptr<client::Client> owner_;  // the attached session; released before each wait
    SessionId session_ = SessionId::kNone;
    std::optional<LockClaim> claim_;
    Wait wait_{services_, call_.request, http::Capacity::Use::kWaitingLock};
    std::optional<http::Response> refusal_;  // a limit has forbidden the wait
};

asio::awaitable<http::Response> request_grant(Services& services, bool election, Call call) {
    Parameters(call.request).finish();
    auto body = Body::or_empty(call.request.body);
    const WorkerName worker = body.text("identifier");
    GrantRequest request(
        services, call, election ? recipes::Purpose::kLatch : recipes::Purpose::kLock, worker,
        {.identifier = worker.value_or(call.request.remote_address), .acl = lock_acl(body, call.caller)});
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
    const WorkerName worker(parameters.text("identifier"));
    parameters.finish();
    const auto attached = co_await services.sessions.attach(call);
    const LockOwner owner{*attached, services.queries, call.caller.identities};
    try {
        bool released = false;
        if (token) {
            released = co_await release_lock(owner, path, *token);
        } else {
            const auto ended = co_await end_wait(owner, path, worker);
            if (ended == WaitEnded::kHolds)
                co_return error_reply(409, "TokenNeeded",
                                      path +
                                          ": is granted to this session. To release it, add ?token= with its "
                                          "fencing_token, which a repeated POST tells");
            released = ended == WaitEnded::kYes;
        }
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
        router.add({"POST", pattern, kWritesNodes, std::bind_front(request_grant, std::ref(services), election)});
        router.add({"DELETE", pattern, kWritesNodes, std::bind_front(release_grant, std::ref(services))});
    }
}

}  // namespace zabd::admin
