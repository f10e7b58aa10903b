#include "session/passwords.hpp"

#include "tests/catch.hpp"
#include "wire/ensemble_key.hpp"

#include <cstdint>
#include <numeric>
#include <string>
#include <string_view>

namespace zabd::session {
namespace {

ClusterSecret counting_secret() {
    ClusterSecret secret;
    std::iota(secret.begin(), secret.end(), static_cast<unsigned char>(0));
    return secret;
}

std::string hex(const wire::Password& password) {
    std::string text;
    for (const auto byte : password) {
        constexpr std::string_view kDigits = "0123456789abcdef";
        text += kDigits[static_cast<unsigned char>(byte) >> 4];
        text += kDigits[static_cast<unsigned char>(byte) & 15];
    }
    return text;
}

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

TEST_CASE("a password is the start of the HMAC-SHA-256 of the id", "[session][passwords]") {
    struct Case {
        std::uint64_t session;
        const char* password;
    };
    // Computed with Python's hmac module: the secret is the bytes 0 to 31.
    const auto c = GENERATE(values<Case>({
        {0x0000'0000'0000'0001, "c432e059c378eef7fe2f1181a4050836"},
        {0x0100'0014'cf99'0000, "86ef6a77fb498e269810f26e875a98a9"},
        {0xfe00'0000'0000'0000, "af650545627af121766926466a07606b"},
    }));
    CAPTURE(c.session);
    CHECK(hex(PasswordKey(counting_secret()).password(static_cast<SessionId>(c.session))) == c.password);
}

TEST_CASE("ZooKeeper's password is made of the id alone", "[session][passwords]") {
    struct Case {
        std::uint64_t session;
        const char* password;
    };
    // 16 bytes of a java.util.Random that is seeded with the id and 0xB3415C00.
    const auto c = GENERATE(values<Case>({
        {0x0000'0000'0000'0001, "054cc74a37327db215e702e20c73f005"},
        {0x0100'0014'cf99'0000, "6dd2a4c5f6b74c8b9323bacf2f805d89"},
        {0xfe00'0000'0000'0000, "f22acd4a97e69d6d20a49bb638eadb38"},
    }));
    CAPTURE(c.session);
    const auto session = static_cast<SessionId>(c.session);
    const auto password = zookeeper_password(session);
    CHECK(hex(password) == c.password);
    CHECK(same_password(zookeeper_password(session), {password.data(), password.size()}));
    CHECK_FALSE(same_password(zookeeper_password(session), {password.data(), password.size() - 1}));
    CHECK_FALSE(same_password(zookeeper_password(SessionId{77}), {password.data(), password.size()}));
    CHECK_FALSE(same_password(PasswordKey(counting_secret()).password(session), {password.data(), password.size()}));
}

TEST_CASE("a password fits its session, its secret and nothing else", "[session][passwords]") {
    const PasswordKey key(counting_secret());
    const SessionId session{0x0100'0014'cf99'0000};
    const auto password = key.password(session);
    const std::string right(password.data(), password.size());
    CHECK(same_password(key.password(session), right));
    CHECK_FALSE(same_password(key.password(SessionId{0x0100'0014'cf99'0001}), right));
    CHECK_FALSE(same_password(PasswordKey(ClusterSecret{}).password(session), right));

    for (std::size_t i = 0; i < right.size() * 8; ++i) {
        auto wrong = right;
        wrong[i / 8] = static_cast<char>(wrong[i / 8] ^ (1 << i % 8));
        CAPTURE(i);
        CHECK_FALSE(same_password(key.password(session), wrong));
    }
    for (std::size_t size = 0; size < right.size(); ++size)
        CHECK_FALSE(same_password(key.password(session), right.substr(0, size)));
    CHECK_FALSE(same_password(key.password(session), right + '\0'));
    CHECK_FALSE(same_password(key.password(session), right + right));
}

TEST_CASE("a password that ends in zeros is not matched by its shorter part", "[session][passwords]") {
    const PasswordKey key(counting_secret());
    for (std::int64_t id = 1;; ++id) {
        const auto password = key.password(SessionId{id});
        if (password.back() != '\0') continue;
        CHECK_FALSE(same_password(key.password(SessionId{id}), std::string_view(password.data(), password.size() - 1)));
        break;
    }
}

TEST_CASE_METHOD(PasswordsRig, "the former key does not age while the server does not serve", "[session][passwords]") {
    const auto former = passwords.password_of(kSession);
    state.secret = wire::renewed(state.secret, {1, 2, 3});
    REQUIRE(passwords.update_keys(true));
    CHECK(passwords.password_of(kSession) != former);
    now.monotonic += Millis(1000);
    CHECK_FALSE(passwords.update_keys(false));
    now.monotonic += options.rotation_max + options.timeout_max - Millis(1);
    CHECK(accepts(former));
    now.monotonic += Millis(1);
    CHECK_FALSE(accepts(former));
    CHECK(accepts(passwords.password_of(kSession)));
}

TEST_CASE_METHOD(PasswordsRig, "the key that a server had before it joined opens no session", "[session][passwords]") {
    const auto own = passwords.password_of(kSession);
    state.secret.fill(9);
    CHECK_FALSE(passwords.update_keys(true));
    CHECK_FALSE(accepts(own));
}

TEST_CASE_METHOD(PasswordsRig, "ZooKeeper's password holds only for sessions that may have met ZooKeeper",
                 "[session][passwords]") {
    const auto computed = zookeeper_password(kSession);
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
