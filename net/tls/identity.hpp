// A private key with its certificate chain, and the choice of one to present if a key store has several.
//
// As in Java, prefer a certificate whose key usage fits this side, then one that is valid now. After that, prefer one
// that is not a CA. A store has several after a rotation, or separate ones for server and client use.
#pragma once

#include "net/tls/openssl.hpp"

#include <chrono>
#include <span>
#include <string>
#include <vector>

namespace zabd::tls {

struct Identity {
    Key key;
    Certificate certificate;
    std::vector<Certificate> chain;  // the intermediate CAs

    [[nodiscard]] std::chrono::sys_seconds expiry() const;
};

/// The earliest expiry in a certificate chain.
struct ChainExpiry {
    std::chrono::sys_seconds time = std::chrono::sys_seconds::max();
    std::string authority{};  // subject of the CA that expires then; empty: the leaf certificate
};

/// As in a handshake, a `trusted` issuer takes precedence over one in the identity's chain. If a CA has several
/// certificates, the chain that is valid longest counts.
[[nodiscard]] ChainExpiry expiry_of_chain(const Identity& identity, std::span<const Certificate> trusted);

enum class Use { kAsServer, kAsClient };

/// The identities that currently rank highest, by ascending expiry. Their key types may differ. `all` must not be
/// empty.
[[nodiscard]] std::vector<const Identity*> best_identities(std::span<const Identity> all, Use use);

}  // namespace zabd::tls
