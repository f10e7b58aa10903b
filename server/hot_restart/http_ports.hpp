// Passes the HTTP ports and their idle connections to the new process of a hot restart (protocol.hpp).
//
// Format    A text with a list of records, each a port's name and its numbers of listening sockets and of connections.
//           Then the descriptors, in that order.
#pragma once

#include "net/listening_sockets.hpp"
#include "server/system/local_socket.hpp"

#include <vector>

namespace zabd::server::hot_restart {

LocalLink::Outcome send_http_ports(LocalLink& link, const std::vector<net::HandedPort>& ports);
LocalLink::Outcome receive_http_ports(LocalLink& link, std::vector<net::HandedPort>& ports);

}  // namespace zabd::server::hot_restart
