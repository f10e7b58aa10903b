// Session ids and passwords.
//
// Format    - An id's top byte is the low byte of the server id. On a standalone server, 40 bits of the start time in
//             ms and a counter follow, as in ZooKeeper. On a member, a number above the end of its history follows.
//           - A password is the first 128 bits of HMAC-SHA-256(secret, id as 8 bytes big-endian). ZooKeeper computes
//             its passwords from the id alone (docs/zab.md, mixed ensembles).
// Why       Every ephemeral shows a session id, so only the secret protects a session from being hijacked. The secret
//           stays the same across restarts.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "wire/connect.hpp"

#include <array>
#include <memory>
#include <string_view>

struct evp_mac_ctx_st;  // OpenSSL's EVP_MAC_CTX

namespace zabd::session {

inline constexpr std::size_t kSecretBytes = 32;
using Secret = std::array<unsigned char, kSecretBytes>;

class IdSource {
public:
    /// Ids begin with the start time. Call skip() with the ids used before: the clock may have been set back since.
    IdSource(ServerId server, WallTime start);
    SessionId next();
    /// Later ids are above this one, if it belongs to the same server.
    void skip(SessionId used);
    /// Later ids are above the low 56 bits of `last`, the last zxid in the history. While there is a leader, each new
    /// id becomes a later transaction, so none is given twice, even with a wrong clock or a lost disk (hazard Z-67).
    void follow(Zxid last);

private:
    SessionId next_;
};

class Credentials {
public:
    /// Costs as much as several passwords, so keep the object. It is not thread-safe.
    explicit Credentials(const Secret& secret);
    [[nodiscard]] const Secret& secret() const { return secret_; }
    [[nodiscard]] wire::Password password(SessionId session) const;
    /// Takes the same time for every wrong password.
    [[nodiscard]] bool matches(SessionId session, std::string_view password) const;

    /// As ZooKeeper computes it. Anybody who knows the id can do that.
    [[nodiscard]] static wire::Password zookeeper_password(SessionId session);
    [[nodiscard]] static bool matches_zookeeper(SessionId session, std::string_view password);

private:
    struct FreeMac {
        void operator()(evp_mac_ctx_st* mac) const;
    };

    Secret secret_;
    std::unique_ptr<evp_mac_ctx_st, FreeMac> mac_;  // has the secret as its key
};

}  // namespace zabd::session
