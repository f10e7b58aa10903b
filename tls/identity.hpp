// What a side of a connection shows of itself, and which one it shows if its key store has several.
//
// Choice    As in Java: one whose key usage allows this side, and of those one that is valid now. Then one that is no
//           authority. Stores have several after a renewal, or one for accepting and one for dialling.
#pragma once

#include "tls/openssl.hpp"

#include <chrono>
#include <span>
#include <string>
#include <vector>

namespace zabd::tls {

struct Identity {
    Key key;
    Certificate certificate;
    std::vector<Certificate> chain;  // the authorities between it and a root

    [[nodiscard]] std::chrono::sys_seconds expiry() const;
};

/// Of the certificate in a chain that expires first.
struct ChainExpiry {
    std::chrono::sys_seconds time = std::chrono::sys_seconds::max();
    std::string authority{};  // its subject; empty: it is the identity's own certificate
};

/// An issuer among the `trusted` wins over one in the identity's chain, as in a handshake. If an authority has several
/// certificates, the chain that lasts longest counts.
[[nodiscard]] ChainExpiry expiry_of_chain(const Identity& identity, std::span<const Certificate> trusted);

enum class Use { kAsServer, kAsClient };

/// The best ones now, which may differ in their types of keys; the one that ends last comes last. `all` is not empty.
[[nodiscard]] std::vector<const Identity*> best_identities(std::span<const Identity> all, Use use);

}  // namespace zabd::tls
