// How zabctl finds the file with the operator token of a server on its machine.
//
// Format    While the server has its HTTP port, it listens on an abstract Unix socket that is named after that port, one
//           for each address that the port is bound to. It sends one text to whoever connects, and closes:
//             CLIENT_PORT DATA_DIRECTORY                 without a configuration file: it accepts no other credentials
//             configured CLIENT_PORT SECURE_PORT FILE    with one. A port that it lacks is 0
//           The token itself is only in its file.
//
// Any process can bind such a name, and then name a file that it wants to receive. So zabctl reads the file only if that
// process runs as zabctl's own user, or as the file's owner. It does not ask over TCP, where a tunnel or another user's
// server could name the file.
#pragma once

#include "base/host_port.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace zabd::ops {

inline constexpr std::string_view kConfiguredServer = "configured ";

[[nodiscard]] inline std::string local_token_socket(std::string_view ip_address, std::uint16_t http_port) {
    return "zabd-token-" + host_port_text(ip_address, http_port);
}

}  // namespace zabd::ops
