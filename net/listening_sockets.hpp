// Opens the listening sockets of one port: one for each address of a host, in the resolver's order.
//
// - An empty host, 0.0.0.0 and :: all mean every interface, IPv4 and IPv6, as in Java. Of a name's addresses, those
//   that this machine does not have are left out. If the port is in use on any other, nothing is opened.
// - Port 0 selects one that is free on all addresses.
// - A backlog below 0 means the system's maximum.
#pragma once

#include "base/result.hpp"
#include "base/system/descriptor.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace zabd::dns {
struct Answer;
}

namespace zabd::net {

using ListeningSockets = std::vector<Descriptor>;

/// A port on its way to another process, with connections of which nothing is buffered in this one.
struct HandedPort {
    std::string name;  // its address and port, as configured
    ListeningSockets listening{};
    std::vector<Descriptor> connections{};
};

/// Blocks for the lookup of a name, 30 s at most.
Result<ListeningSockets> listen_on(const std::string& host, std::uint16_t port, int backlog);
/// For a host name that is already resolved.
Result<ListeningSockets> listen_on(const std::string& host, const dns::Answer& answer, std::uint16_t port, int backlog);
/// Listens on the same address as the socket `model`.
Result<Descriptor> listen_like(const Descriptor& model, std::uint16_t port, int backlog);
/// Calls listen(2). The socket may be listening already, or shut down. On failure, returns false and sets errno.
bool start_listening(const Descriptor& socket, int backlog);

/// A hot restart always passes a socket for the plain port. This is the placeholder if there is no such port: it has
/// port 0, and no release can listen on it. Empty if no descriptor is left.
[[nodiscard]] ListeningSockets no_port();

struct ListenCheck {
    bool in_use = false;      // another process listens there
    bool name_fails = false;  // the host name does not resolve to this machine
    std::string error{};      // the text of listen_on(); empty: it would succeed
};

/// Binds the port and releases it again, without listening.
ListenCheck check_listening(const std::string& host, std::uint16_t port);

}  // namespace zabd::net
