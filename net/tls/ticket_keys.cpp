#include "net/tls/ticket_keys.hpp"

#include "base/assert.hpp"
#include "base/big_endian.hpp"

#include <openssl/rand.h>

#include <algorithm>
#include <cstdint>
#include <utility>

namespace zabd::tls {
namespace {

using std::chrono::milliseconds;

constexpr int kRotationsPerLifetime = 4;
constexpr std::size_t kEncodedKeyBytes = sizeof(TicketKey::bytes) + sizeof(std::uint64_t);

}  // namespace

TicketKeys::TicketKeys(std::chrono::seconds ticket_lifetime) : ticket_lifetime_(ticket_lifetime) {
    ZABD_ASSERT(ticket_lifetime.count() > 0);
}

/// The upper bound allows for clock skew. In ms, because another server's number could overflow a finer unit.
bool TicketKeys::is_live(const TicketKey& key, Clock::time_point now) const {
    const auto time = std::chrono::floor<milliseconds>(now);
    return time < key.expires && key.expires <= time + 2 * ticket_lifetime_;
}

void TicketKeys::insert(const TicketKey& key) {
    const auto worth = [&](const TicketKey& one) { return std::pair(one.name() == own_.name(), one.expires); };
    if (std::ranges::count(keys_, key.name(), &TicketKey::name) == 0) keys_.push_back(key);
    if (keys_.size() > kKeysMax) keys_.erase(std::ranges::min_element(keys_, {}, worth));
}

TicketKey TicketKeys::rotate(Clock::time_point now) {
    const std::lock_guard lock(mutex_);
    std::erase_if(keys_, [&](const TicketKey& key) { return !is_live(key, now); });
    const auto ticket_expires = std::chrono::floor<milliseconds>(now) + ticket_lifetime_;
    if (!is_live(own_, now) || own_.expires <= ticket_expires) {
        const int made = ::RAND_priv_bytes(reinterpret_cast<unsigned char*>(own_.bytes.data()), sizeof own_.bytes);
        ZABD_ASSERT(made == 1);
        own_.expires = ticket_expires + milliseconds(ticket_lifetime_) / kRotationsPerLifetime;
        insert(own_);
    }
    return own_;
}

std::optional<TicketKey> TicketKeys::find(std::string_view name, Clock::time_point now) const {
    const std::lock_guard lock(mutex_);
    const auto key = std::ranges::find(keys_, name, &TicketKey::name);
    if (key == keys_.end() || !is_live(*key, now)) return std::nullopt;
    return *key;
}

std::string TicketKeys::names() const {
    const std::lock_guard lock(mutex_);
    std::string all;
    for (const auto& key : keys_) all += key.name();
    return all;
}

std::string TicketKeys::encoded(std::string_view known_names) const {
    const std::lock_guard lock(mutex_);
    std::string all;
    for (const auto& key : keys_) {
        if (known_names.contains(key.name())) continue;
        std::array<char, sizeof(std::uint64_t)> expires{};
        store_big_endian(expires.data(), static_cast<std::uint64_t>(key.expires.time_since_epoch().count()));
        all.append(key.bytes.data(), key.bytes.size()).append(expires.data(), expires.size());
    }
    return all;
}

void TicketKeys::merge(std::string_view encoded_keys, Clock::time_point now) {
    const std::lock_guard lock(mutex_);
    for (; encoded_keys.size() >= kEncodedKeyBytes; encoded_keys.remove_prefix(kEncodedKeyBytes)) {
        TicketKey key;
        encoded_keys.copy(key.bytes.data(), key.bytes.size());
        key.expires += milliseconds(load_big_endian<std::uint64_t>(encoded_keys.data() + key.bytes.size()));
        if (is_live(key, now)) insert(key);
    }
}

}  // namespace zabd::tls
