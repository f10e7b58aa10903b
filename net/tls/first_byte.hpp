// Port unification: distinguishes TLS from a plaintext protocol by the first byte.
#pragma once

#include <sys/socket.h>

namespace zabd::tls {

enum class FirstByte { kNone, kHandshake, kOther };

/// Leaves the byte in the socket.
[[nodiscard]] inline FirstByte first_byte(int socket) {
    constexpr char kHandshakeRecord = 0x16;
    char byte = 0;
    if (::recv(socket, &byte, 1, MSG_PEEK | MSG_DONTWAIT) != 1) return FirstByte::kNone;
    return byte == kHandshakeRecord ? FirstByte::kHandshake : FirstByte::kOther;
}

}  // namespace zabd::tls
