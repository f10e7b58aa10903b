// Standard output for a long stream, whose reader may be slow or gone. A write that blocks would stop the event loop, and
// with it the session's pings and Ctrl-C.
//
// Errors    Failure (kFailed). If the reader is gone, SIGPIPE ends the process first, unless it is ignored.
#pragma once

#include <boost/asio/awaitable.hpp>

#include <string_view>

namespace zabd::zabctl {

/// Writes the bytes as they are. The caller keeps them alive.
boost::asio::awaitable<void> print_paced(std::string_view bytes);
/// Acts as a write would, if standard output is a pipe without a reader.
void require_reader();

}  // namespace zabd::zabctl
