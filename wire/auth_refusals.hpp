// Why zabd refuses a token or a certificate on the client port.
//
// Format    The body of a reply with the error AuthFailed is one of these, as a string. ZooKeeper's clients ignore it, and
//           its servers send none. On an open connection the reply comes unasked, with the xid of auth packets.
// Rules     Clients compare these texts, so they never change.
#pragma once

#include <string_view>

namespace zabd::wire {

inline constexpr std::string_view kTokenUnknown = "the token is unknown";
inline constexpr std::string_view kTokenExpired = "the token has expired";
inline constexpr std::string_view kTokenRevoked = "the token has been revoked";
inline constexpr std::string_view kCertificateRevoked = "the certificate has been revoked";

}  // namespace zabd::wire
