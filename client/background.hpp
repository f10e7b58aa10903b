// Calls that may block for long and cannot be cancelled: name resolution, and Kerberos.
//
// Each gets a thread of its own, which nobody joins. Asio's resolver is not used asynchronously: its thread takes the
// program's signals, and the destructor of the program's io_context waits for it, in a forked child for ever.
#pragma once

#include "client/hosts.hpp"

#include <boost/asio/awaitable.hpp>
#include <boost/asio/ip/tcp.hpp>

#include <functional>
#include <vector>

namespace zabd::client {

/// Waits for `work`, which must own all that it uses. False: `abandoned` became true first, or the process has forked.
boost::asio::awaitable<bool> run_in_background(std::function<void()> work, std::function<bool()> abandoned);

struct Resolved {
    boost::system::error_code error{};  // operation_aborted if abandoned
    std::vector<boost::asio::ip::tcp::endpoint> endpoints{};
};

/// Needs no thread for a numeric address.
boost::asio::awaitable<Resolved> resolve(Host host, std::function<bool()> abandoned);

}  // namespace zabd::client
