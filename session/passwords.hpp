// Makes and checks the passwords of sessions.
//
// Rules     - A password is made from the session's id with the ensemble's secret key (credentials.hpp). The key
//             changes when a leader sends its own, and when an operator rotates it.
//           - After a rotation the former key stays valid until every disconnected client must have reconnected or lost
//             its session. The former key is kept in memory only.
//           - A session that was open while a ZooKeeper server was a member gets the password that ZooKeeper computes
//             from the id alone, if Options::zookeeper_passwords allows that. Its keyed password is valid too.
// Invariant matches() accepts what password_of() returns.
#pragma once

#include "base/hard_state.hpp"
#include "base/ids.hpp"
#include "base/time.hpp"
#include "session/credentials.hpp"
#include "session/options.hpp"
#include "session/table.hpp"
#include "wire/connect.hpp"

#include <optional>
#include <string_view>

namespace zabd::session {

class Passwords {
public:
    /// The references outlive this, and always show the present.
    Passwords(const Options& options, const Now& now, const HardState& hard_state, const Table& sessions)
        : options_(options), now_(now), hard_state_(hard_state), sessions_(sessions), key_(hard_state.secret) {}

    [[nodiscard]] wire::Password password_of(SessionId session) const;
    /// password_of() is made with the key, so ZooKeeper servers do not accept it.
    [[nodiscard]] bool is_keyed(SessionId session) const;
    [[nodiscard]] bool matches(SessionId session, std::string_view given) const;

    /// Call it after each input. True: the key was rotated, and clients need new passwords.
    [[nodiscard]] bool detect_key_rotation(bool serving);
    [[nodiscard]] bool accepts_former_key() const { return now_.monotonic < former_key_until_; }

private:
    /// Of the key in the hard state, even before detect_key_rotation() has seen it.
    [[nodiscard]] const Credentials& credentials() const;

    const Options& options_;
    const Now& now_;
    const HardState& hard_state_;
    const Table& sessions_;
    mutable std::optional<Credentials> credentials_;
    ClusterSecret key_;  // as detect_key_rotation() last saw it
    ClusterSecret former_key_{};
    Instant former_key_until_{};
};

}  // namespace zabd::session
