// Helpers for the coroutines of several recipes: deadlines, waiting for a watch, and errors as values.
//
// Time      A recipe's time limit is for waiting for other clients, which is wait_until_stale(). Its requests complete
//           even after the deadline, so a limit of zero gets whatever is free. unless_unreachable() ends those
//           requests if no server answers them.
// Errors    Errors that a function does not return are thrown as system_error.
#pragma once

#include "client/as_value.hpp"
#include "client/client.hpp"
#include "client/watch.hpp"

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/system/error_code.hpp>

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <utility>

namespace zabd::recipes {

inline constexpr auto as_value = client::kAsValue;

using Deadline = std::chrono::steady_clock::time_point;
inline constexpr Deadline kNever = Deadline::max();
inline constexpr Deadline kNoWait{};

[[nodiscard]] Deadline deadline_in(client::Millis time);
[[nodiscard]] inline bool has_passed(Deadline deadline) { return Deadline::clock::now() >= deadline; }

/// Throws this error. The exception's text names the path, if there is one. It takes no std::error_code, because
/// operation_aborted no longer compares equal after a conversion to that type and back.
[[noreturn]] void fail(const boost::system::error_code& error, const std::string& path = {});
void throw_if(const boost::system::error_code& error, const std::string& path = {});

/// Call it with the error of a read. If the read failed only because the session expired, waits for the new session and
/// returns true: retry the read. Throws if there will be no new session. With a deadline, timeouts are retried too,
/// until unless_unreachable() cancels the caller.
boost::asio::awaitable<bool> retry_in_new_session(client::Handle client, boost::system::error_code error,
                                                  Deadline deadline = kNever);

using client::next_until;

/// Whether the data that were read when the watch was set may have changed. A lost connection alone is no reason to
/// read again. A new connection is, because events may have been missed. So is an expired session, because the next
/// read sets the watch again.
[[nodiscard]] bool makes_stale(const client::Event& event);
/// Waits for an event that makes_stale(). False: the deadline has passed.
boost::asio::awaitable<bool> wait_until_stale(client::Watch& watch, Deadline deadline);

/// next_until(), or a replacement for a caller whose wait may also end for other reasons.
using AwaitEvent = std::function<decltype(next_until)>;
/// As wait_until_stale(), but returns the event.
boost::asio::awaitable<std::optional<client::Event>> next_stale(client::Watch& watch, Deadline deadline,
                                                                AwaitEvent next);

/// Waits until the node is deleted. May return earlier, so the caller checks again. False: the deadline has passed.
boost::asio::awaitable<bool> await_deletion(client::Handle client, std::string path, Deadline deadline,
                                            AwaitEvent next = next_until);

/// After the deadline, a server has this long for each reply.
inline constexpr client::Millis kReplyGrace{1'000};

/// Awaits `work`. From the deadline on, cancels it if the connection is down or a kReplyGrace passes without a reply.
boost::asio::awaitable<void> unless_unreachable(client::Handle client, Deadline deadline,
                                                boost::asio::awaitable<void> work);

/// The same for work with a result. If it is cancelled, the result is false or nullopt.
template <class T>
boost::asio::awaitable<T> unless_unreachable(client::Handle client, Deadline deadline, boost::asio::awaitable<T> work) {
    T result{};
    const auto store = [&]() -> boost::asio::awaitable<void> { result = co_await std::move(work); };
    co_await unless_unreachable(client, deadline, store());
    co_return result;
}

/// The acquire_within() of a recipe that has `acquire_until(deadline)`. A limit of zero means try_acquire(), which
/// throws if there is no server.
auto acquire_with_limit(const client::Handle& client, client::Millis limit, auto acquire_until) {
    const auto deadline = deadline_in(limit);
    return unless_unreachable(client, limit > client::Millis{0} ? deadline : kNever, acquire_until(deadline));
}

/// The result of a wait until kNever.
template <class T>
boost::asio::awaitable<T> value_of(boost::asio::awaitable<std::optional<T>> wait) {
    auto result = co_await std::move(wait);
    co_return *std::move(result);
}

/// A condition variable for the coroutines of one thread. Check the condition; while it does not hold, wait and check
/// again. notify() wakes only coroutines that are waiting at that moment: it is not remembered.
class Signal {
public:
    explicit Signal(const boost::asio::any_io_executor& executor)
        : timer_(executor, std::chrono::steady_clock::time_point::max()) {}

    /// Returns at the next notify(), or when the caller is cancelled.
    boost::asio::awaitable<void> wait() {
        co_await timer_.async_wait(boost::asio::as_tuple(boost::asio::use_awaitable));
    }
    void notify() { timer_.cancel(); }

private:
    boost::asio::steady_timer timer_;  // never expires
};

// For programs that give their own requests a deadline.

/// The time left, for use as an operation's timeout. At least 1 ms; zero, which means the client's default, only for
/// kNever.
[[nodiscard]] client::Millis time_left(Deadline deadline);
/// Whether a read failed only because the deadline has passed.
[[nodiscard]] bool timed_out(const boost::system::error_code& error, Deadline deadline);

}  // namespace zabd::recipes
