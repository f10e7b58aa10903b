// Makes and checks the passwords of sessions.
//
// Format    A password is the first 128 bits of HMAC-SHA-256(the ensemble's key, session id as 8 bytes big-endian).
// Why       Every ephemeral shows a session id, so only the key protects a session from being hijacked.
// Rules     - The key stays the same across restarts. It changes when a leader sends its own, and when an operator
//             rotates it.
//           - After a rotation the former key stays valid until every disconnected client must have reconnected or lost
//             its session. The former key is kept in memory only.
//           - A session that was open while a ZooKeeper server was a member gets the password that ZooKeeper computes
//             from the id alone, if Options::zookeeper_passwords allows that. Its keyed password is valid too.
// Invariant matches() accepts what password_of() returns.
#pragma once

#include "base/hard_state.hpp"
#include "base/ids.hpp"
#include "base/time.hpp"
#include "session/options.hpp"
#include "session/table.hpp"
#include "wire/connect.hpp"

#include <memory>
#include <optional>
#include <string_view>

struct evp_mac_ctx_st;  // OpenSSL's EVP_MAC_CTX

namespace zabd::session {

/// Anybody who knows the id can compute it (docs/internals/zab.md, mixed ensembles).
[[nodiscard]] wire::Password zookeeper_password(SessionId session);
/// Takes the same time for every wrong password.
[[nodiscard]] bool same_password(const wire::Password& expected, std::string_view given);

class PasswordKey {
public:
    /// Costs as much as several passwords, so keep the object. It is not thread-safe.
    explicit PasswordKey(const ClusterSecret& secret);
    [[nodiscard]] const ClusterSecret& secret() const { return secret_; }
    [[nodiscard]] wire::Password password(SessionId session) const;

private:
    struct FreeMac {
        void operator()(evp_mac_ctx_st* mac) const;
    };

    ClusterSecret secret_;
    std::unique_ptr<evp_mac_ctx_st, FreeMac> mac_;  // has the secret as its key
};

class Passwords {
public:
    /// The references outlive this, and always show the present.
    Passwords(const Options& options, const Now& now, const HardState& hard_state, const Table& sessions)
        : options_(options), now_(now), hard_state_(hard_state), sessions_(sessions), key_(hard_state.secret) {}

    [[nodiscard]] wire::Password password_of(SessionId session) const;
    /// password_of() is made with the key, so ZooKeeper servers do not accept it.
    [[nodiscard]] bool is_keyed(SessionId session) const;
    [[nodiscard]] bool matches(SessionId session, std::string_view given) const;

    /// Call it after each input. The former key ages only while the server is `serving`. True: the key was rotated, and
    /// clients need new passwords.
    [[nodiscard]] bool update_keys(bool serving);
    [[nodiscard]] bool accepts_former_key() const { return now_.monotonic < former_key_until_; }

private:
    /// The key in the hard state, even before update_keys() has seen it.
    [[nodiscard]] const PasswordKey& current_key() const;

    const Options& options_;
    const Now& now_;
    const HardState& hard_state_;
    const Table& sessions_;
    mutable std::optional<PasswordKey> cached_key_;
    ClusterSecret key_;  // as update_keys() last saw it
    ClusterSecret former_key_{};
    Millis grace_{0};  // for which the former key is accepted
    Instant former_key_until_{};
};

}  // namespace zabd::session
