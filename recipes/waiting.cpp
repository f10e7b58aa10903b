#include "recipes/waiting.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/deferred.hpp>
#include <boost/asio/experimental/parallel_group.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/system/system_error.hpp>

#include <algorithm>

namespace zabd::recipes {

namespace asio = boost::asio;
using client::Errc;
using client::Event;
using client::EventType;
using client::Millis;
using client::State;

namespace {

asio::awaitable<void> until_unreachable(client::Handle client, Deadline deadline) {
    asio::steady_timer timer(co_await asio::this_coro::executor, deadline);
    co_await timer.async_wait(asio::use_awaitable);
    while (client.state() != State::kSuspended) {
        const auto answers = client.counters().answers;
        timer.expires_after(kReplyGrace);
        co_await timer.async_wait(asio::use_awaitable);
        if (client.counters().answers == answers) break;
    }
}

}  // namespace

Deadline deadline_in(Millis time) {
    const auto now = Deadline::clock::now();
    return time < std::chrono::floor<Millis>(kNever - now) ? now + std::max(time, Millis{0}) : kNever;
}

Millis time_left(Deadline deadline) {
    if (deadline == kNever) return Millis{0};
    const auto left = std::chrono::ceil<Millis>(deadline - Deadline::clock::now());
    return std::max(left, Millis{1});
}

bool timed_out(const boost::system::error_code& error, Deadline deadline) {
    if (deadline == kNever) return false;
    // kNotSent may also mean that the session has expired, so compare the time. The client may have read the clock
    // slightly later, hence the slack.
    constexpr Millis kSlack{10};
    return error == Errc::kOperationTimeout || (error == Errc::kNotSent && Deadline::clock::now() + kSlack >= deadline);
}

void fail(const boost::system::error_code& error, const std::string& path) {
    if (path.empty()) throw boost::system::system_error(error);
    throw client::failure_at(path, error);
}

void throw_if(const boost::system::error_code& error, const std::string& path) {
    if (error) fail(error, path);
}

asio::awaitable<bool> retry_in_new_session(client::Handle client, boost::system::error_code error, Deadline deadline) {
    const auto limited = deadline != kNever;
    if (limited && error == Errc::kOperationTimeout) co_return true;
    // A request that waited for a connection fails with kNotSent if the session expires meanwhile.
    if (error != Errc::kSessionExpired && error != Errc::kNotSent) co_return false;
    const auto [failed] = co_await client.connected({}, as_value);
    if (!limited || failed != Errc::kOperationTimeout) throw_if(failed);
    co_return true;
}

bool makes_stale(const Event& event) {
    if (event.type != EventType::kState) return true;
    return event.state != State::kConnecting && event.state != State::kSuspended;
}

asio::awaitable<std::optional<Event>> next_stale(client::Watch& watch, Deadline deadline, AwaitEvent next) {
    for (;;) {
        auto event = co_await next(watch, deadline);
        if (!event || makes_stale(*event)) co_return event;
    }
}

asio::awaitable<bool> wait_until_stale(client::Watch& watch, Deadline deadline) {
    const auto event = co_await next_stale(watch, deadline, next_until);
    co_return event.has_value();
}

asio::awaitable<bool> await_deletion(client::Handle client, std::string path, Deadline deadline, AwaitEvent next) {
    if (has_passed(deadline)) co_return false;
    auto watch = client.make_watch();
    const auto [error, node] = co_await client.get(path, {.watch = &watch}, as_value);
    if (error == Errc::kNoNode) co_return true;
    throw_if(error, path);
    const auto event = co_await next_stale(watch, deadline, next);
    co_return event.has_value();
}

asio::awaitable<void> unless_unreachable(client::Handle client, Deadline deadline, asio::awaitable<void> work) {
    if (deadline == kNever) co_return co_await std::move(work);
    const auto executor = co_await asio::this_coro::executor;
    auto race = asio::experimental::make_parallel_group(
        asio::co_spawn(executor, std::move(work), asio::deferred),
        asio::co_spawn(executor, until_unreachable(client, deadline), asio::deferred));
    const auto [order, failure, interrupted] =
        co_await std::move(race).async_wait(asio::experimental::wait_for_one(), asio::use_awaitable);
    const bool unreachable = order[0] == 1 && !interrupted;
    if (failure && !unreachable) std::rethrow_exception(failure);
}

}  // namespace zabd::recipes
