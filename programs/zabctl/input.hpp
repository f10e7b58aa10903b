// The files that commands read. The name "-" means standard input.
//
// Errors    Failure (kFailed).
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/awaitable.hpp>

#include <string>

namespace zabd::zabctl {

/// The bytes as they are, for a node's data.
[[nodiscard]] std::string read_file(const std::string& name);
/// Lines that a person wrote (base/plain_text.hpp).
[[nodiscard]] std::string read_lines(const std::string& name);

/// Whether standard input is a pipe with data, or a file that nobody has begun to read. Reads nothing. A pipe that is
/// still silent counts too, unless it is the caller's own input, as under ssh.
[[nodiscard]] bool input_is_piped();

/// Reads a line from the terminal, and fails unless it is "yes". The event loop keeps running, so that the session stays
/// alive.
boost::asio::awaitable<void> require_yes(boost::asio::any_io_executor executor);

}  // namespace zabd::zabctl
