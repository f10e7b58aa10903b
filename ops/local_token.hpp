// How zabctl finds the operator token that a server without a configuration file has created.
//
// Format    While the server has its HTTP port, it listens on an abstract Unix socket that is named after that port. It
//           sends "CLIENT_PORT DATA_DIRECTORY" to whoever connects, and closes. The token itself is only in its file.
//
// Any process can bind such a name, so zabctl trusts only a process of its own user. It does not ask over TCP, where a
// tunnel or another user's server could name the directory and then receive the token.
#pragma once

#include "base/host_port.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace zabd::ops {

[[nodiscard]] inline std::string local_token_socket(std::string_view ip_address, std::uint16_t http_port) {
    return "zabd-token-" + host_port_text(ip_address, http_port);
}

}  // namespace zabd::ops
