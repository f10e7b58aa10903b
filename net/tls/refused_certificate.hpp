// Whose certificate has made a TLS connection fail.
#pragma once

#include <cstdint>

namespace zabd::tls {

enum class RefusedCertificate : std::uint8_t { kNone, kOurs, kTheirs };

}  // namespace zabd::tls
