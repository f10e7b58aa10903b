// One side of a SASL authentication exchange: tokens in, tokens out. The caller transports them.
//
// - The mechanisms are DIGEST-MD5 by Cyrus SASL, and GSSAPI by MIT Kerberos. As in ZooKeeper, they authenticate and do
//   not encrypt. The protocol does not name the mechanism: a client's first token is empty for DIGEST-MD5 alone.
// - The first step may read files, and on a client it may contact the KDC. Later steps only compute.
//
// Threads   An exchange is not thread-safe, but may move between threads.
// Errors    An error says why authentication failed, contains no secret, and ends the exchange.
#pragma once

#include "base/result.hpp"
#include "net/sasl/options.hpp"

#include <memory>
#include <string>
#include <string_view>

namespace zabd::sasl {

struct Step {
    std::string token{};  // for the other side
    bool done = false;    // this side needs no further token
    // When a server is done:
    std::string user{};              // a name, or a Kerberos principal
    std::string server_principal{};  // that the user has authenticated to; empty: not Kerberos
    std::string default_realm{};     // of krb5.conf; empty: it has none, or not Kerberos
};

class Exchange {
public:
    virtual ~Exchange() = default;
    /// A client begins with an empty token.
    [[nodiscard]] virtual Result<Step> step(std::string_view token) = 0;
};

[[nodiscard]] std::unique_ptr<Exchange> client_exchange(const ClientOptions& options, const std::string& host);
/// `options` must outlive the exchange.
[[nodiscard]] std::unique_ptr<Exchange> server_exchange(const ServerOptions& options);

/// Checks that the keytab has the server's keys and that the mechanisms are installed. ErrorKind::kBadConfig.
[[nodiscard]] Result<void> check(const ServerOptions& options);
/// Checks that the client has a user name, or keys in its keytab. Does not contact the KDC. ErrorKind::kBadConfig.
[[nodiscard]] Result<void> check(const ClientOptions& options);

}  // namespace zabd::sasl
