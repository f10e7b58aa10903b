#include "session/passwords.hpp"

#include "tests/catch.hpp"
#include "wire/ensemble_key.hpp"

namespace zabd::session {
namespace {

struct PasswordsRig {
    static constexpr SessionId kSession{7};
    Options options;
    Now now{};
    HardState state;
    Table sessions;
    Passwords passwords{options, now, state, sessions};

    [[nodiscard]] bool accepts(const wire::Password& password) const {
        return passwords.matches(kSession, {password.data(), password.size()});
    }
};

}  // namespace

TEST_CASE_METHOD(PasswordsRig, "the former key does not age while the server does not serve", "[session][passwords]") {
    const auto former = passwords.password_of(kSession);
    state.secret = wire::renewed(state.secret, {1, 2, 3});
    REQUIRE(passwords.detect_key_rotation(true));
    CHECK(passwords.password_of(kSession) != former);
    now.monotonic += Millis(1000);
    CHECK_FALSE(passwords.detect_key_rotation(false));
    now.monotonic += options.renewal_max + options.timeout_max - Millis(1);
    CHECK(accepts(former));
    now.monotonic += Millis(1);
    CHECK_FALSE(accepts(former));
    CHECK(accepts(passwords.password_of(kSession)));
}

TEST_CASE_METHOD(PasswordsRig, "the key that a server had before it joined opens no session", "[session][passwords]") {
    const auto own = passwords.password_of(kSession);
    state.secret.fill(9);
    CHECK_FALSE(passwords.detect_key_rotation(true));
    CHECK_FALSE(accepts(own));
}

TEST_CASE_METHOD(PasswordsRig, "ZooKeeper's password holds only for sessions that may have met ZooKeeper",
                 "[session][passwords]") {
    const auto computed = Credentials::zookeeper_password(kSession);
    CHECK_FALSE(accepts(computed));
    state.mixed_until = kZxidUnknown;
    CHECK(accepts(computed));  // it may have been opened there just now
    sessions.open(kSession, Millis(4000));
    CHECK_FALSE(accepts(computed));
    sessions.accept_zookeeper_passwords();
    CHECK(passwords.password_of(kSession) == computed);
    CHECK(accepts(computed));
    options.zookeeper_passwords = false;
    CHECK(passwords.is_keyed(kSession));
    CHECK_FALSE(accepts(computed));
}

}  // namespace zabd::session
