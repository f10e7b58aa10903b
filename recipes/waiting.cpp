#include "recipes/waiting.hpp"

#include <boost/system/system_error.hpp>

#include <algorithm>

namespace zabd::recipes {

namespace asio = boost::asio;
using client::Errc;
using client::Event;
using client::EventType;
using client::Millis;
using client::State;

Deadline deadline_in(Millis time) {
    const auto now = Deadline::clock::now();
    return time < std::chrono::floor<Millis>(kNever - now) ? now + time : kNever;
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
    // A request that waited for a connection fails with kNotSent if the session expires meanwhile.
    if (error != Errc::kSessionExpired && error != Errc::kNotSent) co_return false;
    const auto [failed] = co_await client.connected(time_left(deadline), as_value);
    if (!timed_out(failed, deadline)) throw_if(failed);
    co_return true;
}

bool makes_stale(const Event& event) {
    if (event.type != EventType::kState) return true;
    return event.state != State::kConnecting && event.state != State::kSuspended;
}

asio::awaitable<bool> wait_until_stale(client::Watch& watch, Deadline deadline) {
    for (;;) {
        const auto event = co_await next_until(watch, deadline);
        if (!event) co_return false;
        if (makes_stale(*event)) co_return true;
    }
}

}  // namespace zabd::recipes
