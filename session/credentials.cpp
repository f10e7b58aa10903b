#include "session/credentials.hpp"

#include "base/assert.hpp"
#include "base/big_endian.hpp"

#include <openssl/crypto.h>
#include <openssl/evp.h>

#include <algorithm>
#include <cstdint>

namespace zabd::session {
namespace {

/// In a znode's owner field this value means a container, so no session may have it as id.
constexpr std::uint64_t kContainerMarker = std::uint64_t{1} << 63;

constexpr std::uint64_t kBelowServer = (std::uint64_t{1} << 56) - 1;

std::uint64_t first_of(ServerId server, WallTime start) {
    const auto ms = static_cast<std::uint64_t>(start);
    return (std::uint64_t{session_byte(server)} << 56) | ((ms << 24) >> 8);
}

/// The id, or the next one if no session may have it.
SessionId valid_id(std::uint64_t id) { return static_cast<SessionId>(id == 0 || id == kContainerMarker ? id + 1 : id); }

std::uint64_t after(SessionId session) {
    const auto id = static_cast<std::uint64_t>(session) + 1;
    ZABD_ASSERT(id != 0);
    return id;
}

std::uint64_t server_of(SessionId session) { return static_cast<std::uint64_t>(session) >> 56; }

bool same(const wire::Password& expected, std::string_view given) {
    // Compare a password of a wrong length too, cut or padded, so that the time does not depend on the length.
    wire::Password fitted{};
    std::copy_n(given.begin(), std::min(given.size(), fitted.size()), fitted.begin());
    const bool equal = CRYPTO_memcmp(fitted.data(), expected.data(), expected.size()) == 0;
    return equal && given.size() == expected.size();
}

}  // namespace

IdSource::IdSource(ServerId server, WallTime start) : next_(valid_id(first_of(server, start))) {}

void IdSource::skip(SessionId used) {
    if (server_of(used) != server_of(next_)) return;
    next_ = valid_id(std::max(static_cast<std::uint64_t>(next_), after(used)));
}

void IdSource::follow(Zxid last) {
    const auto id = (server_of(next_) << 56) | (last.value & kBelowServer);
    next_ = valid_id(std::max(static_cast<std::uint64_t>(next_), id + 1));
}

SessionId IdSource::next() {
    const auto given = next_;
    next_ = valid_id(after(given));
    return given;
}

Credentials::Credentials(const Secret& secret) : secret_(secret) {
    auto* hmac = EVP_MAC_fetch(nullptr, "HMAC", nullptr);
    ZABD_ASSERT(hmac != nullptr);
    mac_.reset(EVP_MAC_CTX_new(hmac));
    EVP_MAC_free(hmac);
    char digest[] = "SHA256";
    const std::array parameters{OSSL_PARAM_construct_utf8_string("digest", digest, 0), OSSL_PARAM_construct_end()};
    const bool keyed = mac_ && EVP_MAC_init(mac_.get(), secret.data(), secret.size(), parameters.data()) == 1;
    ZABD_ASSERT(keyed);
}

void Credentials::FreeMac::operator()(EVP_MAC_CTX* mac) const { EVP_MAC_CTX_free(mac); }

wire::Password Credentials::password(SessionId session) const {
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

/// 16 bytes from java.util.Random, with the id XOR 0xB3415C00 as seed.
wire::Password Credentials::zookeeper_password(SessionId session) {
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

bool Credentials::matches(SessionId session, std::string_view given) const { return same(password(session), given); }

bool Credentials::matches_zookeeper(SessionId session, std::string_view given) {
    return same(zookeeper_password(session), given);
}

}  // namespace zabd::session
