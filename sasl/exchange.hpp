// One side of one SASL login: tokens in, tokens out. The caller carries them.
//
// Mechanisms  DIGEST-MD5 by Cyrus SASL, and GSSAPI by MIT Kerberos. As in ZooKeeper, they authenticate and do not
//             encrypt. The protocol does not name the mechanism: a client's first token is empty for DIGEST-MD5 alone.
// Waiting     The first step may read files, and a client's may ask the KDC. Later steps only compute.
// Threads     one at a time for each exchange.
// Errors      say why the login failed, without any secret. An exchange ends with its first error.
#pragma once

#include "base/result.hpp"
#include "sasl/options.hpp"

#include <memory>
#include <string>
#include <string_view>

namespace zabd::sasl {

struct Step {
    std::string token{};  // for the other side
    bool done = false;    // this side needs no further token
    // When a server is done:
    std::string user{};              // a name, or a Kerberos principal
    std::string server_principal{};  // to which the user has logged in; empty: not Kerberos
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

/// Whether a server has its keys and the libraries their mechanisms. ErrorKind::kBadConfig.
[[nodiscard]] Result<void> check(const ServerOptions& options);
/// Whether a client has a user, or the keys of its keytab. Asks no KDC. ErrorKind::kBadConfig.
[[nodiscard]] Result<void> check(const ClientOptions& options);

}  // namespace zabd::sasl
