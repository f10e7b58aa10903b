#include "session/passwords.hpp"

#include "wire/ensemble_key.hpp"

#include <utility>

namespace zabd::session {

const Credentials& Passwords::credentials() const {
    const auto& key = hard_state_.secret;
    if (!credentials_ || credentials_->secret() != key) credentials_.emplace(key);
    return *credentials_;
}

bool Passwords::is_keyed(SessionId session) const {
    return !options_.zookeeper_passwords || !sessions_.has_zookeeper_password(session);
}

wire::Password Passwords::password_of(SessionId session) const {
    return is_keyed(session) ? credentials().password(session) : Credentials::zookeeper_password(session);
}

/// A password as ZooKeeper makes it is accepted for sessions that were open while a ZooKeeper server was a member, and
/// for unknown ones while one still is: such a session may have been opened there just now.
bool Passwords::matches(SessionId session, std::string_view given) const {
    if (credentials().matches(session, given)) return true;
    if (accepts_former_key() && Credentials(former_key_).matches(session, given)) return true;
    const bool unknown = !sessions_.is_open(session) && hard_state_.mixed();
    const bool zookeeper = unknown || sessions_.has_zookeeper_password(session);
    return zookeeper && options_.zookeeper_passwords && Credentials::matches_zookeeper(session, given);
}

bool Passwords::detect_key_rotation(bool serving) {
    const auto until = now_.monotonic + options_.renewal_max + options_.timeout_max;
    if (accepts_former_key() && !serving) former_key_until_ = until;  // sessions do not age meanwhile either
    const auto& key = hard_state_.secret;
    if (key == key_) return false;
    const auto former = std::exchange(key_, key);
    if (!wire::of_one_ensemble(former, key)) return false;  // this server has just joined, and nobody else had its key
    former_key_ = former;
    former_key_until_ = until;
    return true;
}

}  // namespace zabd::session
