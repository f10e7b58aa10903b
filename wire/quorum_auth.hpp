// The packet of SASL authentication between servers: after the hello on the election port, and first on the quorum
// port.
//
// Format    8 bytes of magic, an int for the status, and a buffer with the token. No length stands before it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace zabd::wire {

struct QuorumAuth {
    enum class Status : std::int32_t { kError = -1, kInProgress = 0, kSuccess = 1 } status = Status::kInProgress;
    std::string token{};
};

struct QuorumAuthOutcome {
    /// kOther: the bytes do not begin with the magic.
    enum class Kind { kIncomplete, kWhole, kOther, kMalformed } kind = Kind::kIncomplete;
    QuorumAuth packet{};
    std::size_t bytes = 0;  // of the packet
};

[[nodiscard]] std::string encoded_auth(const QuorumAuth& packet);
/// Reads the packet at the start of the bytes.
[[nodiscard]] QuorumAuthOutcome decode_quorum_auth(std::string_view bytes);

}  // namespace zabd::wire
