// Calls that may block for long and cannot be cancelled: name resolution, and Kerberos.
//
// They run on threads that nobody joins. The coroutines poll, because such a thread may outlive their executor.
#pragma once

#include "client/hosts.hpp"

#include <boost/asio/awaitable.hpp>
#include <boost/asio/ip/tcp.hpp>

#include <chrono>
#include <functional>
#include <string>
#include <vector>

namespace zabd::client {

/// Waits for `work`, which must own all that it uses. False: `abandoned` became true first, or the process has forked.
boost::asio::awaitable<bool> run_in_background(std::function<void()> work, std::function<bool()> abandoned);

struct Resolved {
    boost::system::error_code error{};  // operation_aborted if abandoned
    std::vector<boost::asio::ip::tcp::endpoint> endpoints{};
    std::string cause{};  // a readable description of the error
    /// With an error: the last good answer for a name that no longer exists, according to the resolver.
    std::vector<boost::asio::ip::tcp::endpoint> withdrawn{};
};

/// If the resolver is slow or fails, returns its last good answer, unless it has reported that the name no longer
/// exists: the address may belong to another ensemble by now. Needs no thread for a numeric address or Host::address.
boost::asio::awaitable<Resolved> resolve(Host host, std::function<bool()> abandoned,
                                         std::chrono::milliseconds timeout = std::chrono::seconds(30));

struct ResolvedHost {
    Host host;
    Resolved found;
};

/// As resolve(), for all hosts at once, in their order. After `patience`, the result leaves out the lookups that still
/// run, provided that some host has an address. Empty if abandoned.
boost::asio::awaitable<std::vector<ResolvedHost>> resolve_all(std::vector<Host> hosts, std::function<bool()> abandoned,
                                                              std::chrono::milliseconds timeout,
                                                              std::chrono::milliseconds patience);

/// The servers that these hosts stand for. A name with at most one address of each family is one server, as is a name
/// without any. Otherwise each address is a server.
[[nodiscard]] std::vector<ResolvedHost> servers_of(const std::vector<ResolvedHost>& hosts);
[[nodiscard]] std::vector<Host> hosts_of(const std::vector<ResolvedHost>& hosts);

}  // namespace zabd::client
