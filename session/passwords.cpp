#include "session/passwords.hpp"

#include "base/assert.hpp"
#include "base/big_endian.hpp"
#include "wire/ensemble_key.hpp"

#include <openssl/crypto.h>
#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <utility>

namespace zabd::session {

/// 16 bytes from java.util.Random, with the id XOR 0xB3415C00 as seed.
wire::Password zookeeper_password(SessionId session) {
    constexpr std::uint64_t kMask = (std::uint64_t{1} << 48) - 1;
    constexpr std::uint64_t kMultiplier = 0x5DEECE66D;
    auto state = (static_cast<std::uint64_t>(session) ^ 0xB3415C00 ^ kMultiplier) & kMask;
    wire::Password password;
    for (std::size_t n = 0; n < password.size(); ++n) {
        if (n % 4 == 0) state = (state * kMultiplier + 0xB) & kMask;
        password[n] = static_cast<char>(state >> (16 + 8 * (n % 4)));
    }
    return password;
}

bool same_password(const wire::Password& expected, std::string_view given) {
    // Compare a password of a wrong length too, cut or padded, so that the time does not depend on the length.
    wire::Password fitted{};
    std::copy_n(given.begin(), std::min(given.size(), fitted.size()), fitted.begin());
    const bool equal = CRYPTO_memcmp(fitted.data(), expected.data(), expected.size()) == 0;
    return equal && given.size() == expected.size();
}

PasswordKey::PasswordKey(const ClusterSecret& secret) : secret_(secret) {
    auto* hmac = EVP_MAC_fetch(nullptr, "HMAC", nullptr);
    ZABD_ASSERT(hmac != nullptr);
    mac_.reset(EVP_MAC_CTX_new(hmac));
    EVP_MAC_free(hmac);
    char digest[] = "SHA256";
    const std::array parameters{OSSL_PARAM_construct_utf8_string("digest", digest, 0), OSSL_PARAM_construct_end()};
    const bool keyed = mac_ && EVP_MAC_init(mac_.get(), secret.data(), secret.size(), parameters.data()) == 1;
    ZABD_ASSERT(keyed);
}

void PasswordKey::FreeMac::operator()(EVP_MAC_CTX* mac) const { EVP_MAC_CTX_free(mac); }

wire::Password PasswordKey::password(SessionId session) const {
    std::array<unsigned char, sizeof session> message{};
    store_big_endian(message.data(), static_cast<std::uint64_t>(session));
    std::array<unsigned char, EVP_MAX_MD_SIZE> hash{};
    std::size_t hash_bytes = 0;
    const bool done = EVP_MAC_init(mac_.get(), nullptr, 0, nullptr) == 1 &&  // again, with the same key
                      EVP_MAC_update(mac_.get(), message.data(), message.size()) == 1 &&
                      EVP_MAC_final(mac_.get(), hash.data(), &hash_bytes, hash.size()) == 1;
    ZABD_ASSERT(done);
    ZABD_ASSERT(hash_bytes >= wire::kPasswordBytes);
    wire::Password password;
    std::copy_n(hash.begin(), password.size(), password.begin());
    return password;
}

const PasswordKey& Passwords::current_key() const {
    const auto& secret = hard_state_.secret;
    if (!cached_key_ || cached_key_->secret() != secret) cached_key_.emplace(secret);
    return *cached_key_;
}

bool Passwords::is_keyed(SessionId session) const {
    return !options_.zookeeper_passwords || !sessions_.has_zookeeper_password(session);
}

wire::Password Passwords::password_of(SessionId session) const {
    return is_keyed(session) ? current_key().password(session) : zookeeper_password(session);
}

/// A password as ZooKeeper makes it is accepted for sessions that were open while a ZooKeeper server was a member, and
/// for unknown ones while one still is: such a session may have been opened there just now.
bool Passwords::matches(SessionId session, std::string_view given) const {
    if (same_password(current_key().password(session), given)) return true;
    if (accepts_former_key() && same_password(PasswordKey(former_key_).password(session), given)) return true;
    const bool unknown = !sessions_.is_open(session) && hard_state_.mixed();
    const bool zookeeper = unknown || sessions_.has_zookeeper_password(session);
    return zookeeper && options_.zookeeper_passwords && same_password(zookeeper_password(session), given);
}

bool Passwords::update_keys(bool serving) {
    if (accepts_former_key() && !serving) former_key_until_ = now_.monotonic + grace_;  // sessions do not age either
    const auto& key = hard_state_.secret;
    if (key == key_) return false;
    const auto former = std::exchange(key_, key);
    if (!wire::of_one_ensemble(former, key)) return false;  // this server has just joined, and nobody else had its key
    former_key_ = former;
    auto longest = options_.timeout_max;  // a session may have got more from another member, or before a restart
    for (const auto& [session, timeout] : sessions_.all()) longest = std::max(longest, timeout);
    grace_ = options_.rotation_max + longest;
    former_key_until_ = now_.monotonic + grace_;
    return true;
}

}  // namespace zabd::session
