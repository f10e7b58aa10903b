// Helpers for the coroutines of several recipes: deadlines, waiting for a watch, and errors as values.
//
// Errors    Errors that a function does not return are thrown as system_error.
#pragma once

#include "client/as_value.hpp"
#include "client/client.hpp"
#include "client/next_event.hpp"

#include <boost/asio/awaitable.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/system/error_code.hpp>

#include <chrono>
#include <optional>
#include <string>

namespace zabd::recipes {

inline constexpr auto as_value = client::kAsValue;

using Deadline = std::chrono::steady_clock::time_point;
inline constexpr Deadline kNever = Deadline::max();

[[nodiscard]] Deadline deadline_in(client::Millis time);
/// The time left, for use as an operation's timeout. At least 1 ms; zero, which means the client's default, only for
/// kNever.
[[nodiscard]] client::Millis time_left(Deadline deadline);
/// Whether a read failed only because the deadline has passed.
[[nodiscard]] bool timed_out(const boost::system::error_code& error, Deadline deadline);

/// Throws this error. The exception's text names the path, if there is one. It takes no std::error_code, because
/// operation_aborted that has been one no longer equals itself.
[[noreturn]] void fail(const boost::system::error_code& error, const std::string& path = {});
void throw_if(const boost::system::error_code& error, const std::string& path = {});

/// Call it with the error of a read. If the read failed only because the session expired, waits for the new session and
/// returns true: repeat the read. Throws if there will be no new session. Also returns true at the deadline; the
/// repeated read then times out.
boost::asio::awaitable<bool> retry_in_new_session(client::Handle client, boost::system::error_code error,
                                                  Deadline deadline = kNever);

using client::next_until;

/// Whether the data that were read when the watch was set may have changed. A lost connection alone is no reason to
/// read again. A new connection is, because events may have been missed. So is an expired session, because the next
/// read sets the watch again.
[[nodiscard]] bool makes_stale(const client::Event& event);
/// Waits for an event that makes_stale(). False: the deadline has passed.
boost::asio::awaitable<bool> wait_until_stale(client::Watch& watch, Deadline deadline);

}  // namespace zabd::recipes
