// The keys that encrypt the session tickets of one kind of port. Anyone with such a key can impersonate any client, so
// they are kept in memory only.
//
// - New tickets are encrypted with a locally generated key, which is rotated after a quarter of the ticket lifetime.
// - Keys of other servers only decrypt. A key travels with its expiry, so passing it on never prolongs it.
//
// Format    of each key: 16 bytes of name, 32 for AES, 32 for HMAC, and the expiry in ms since 1970 as a big-endian
//           long.
// Threads   Thread-safe.
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::tls {

struct TicketKey {
    static constexpr std::size_t kNameBytes = 16;
    static constexpr std::size_t kSecretBytes = 32;

    std::array<char, kNameBytes + 2 * kSecretBytes> bytes{};
    std::chrono::sys_time<std::chrono::milliseconds> expires{};

    [[nodiscard]] std::string_view name() const { return {bytes.data(), kNameBytes}; }
    [[nodiscard]] const unsigned char* for_cipher() const {
        return reinterpret_cast<const unsigned char*>(bytes.data()) + kNameBytes;
    }
    [[nodiscard]] const unsigned char* for_mac() const { return for_cipher() + kSecretBytes; }
};

class TicketKeys {
public:
    using Clock = std::chrono::system_clock;
    static constexpr std::size_t kKeysMax = 256;  // about five per member; the first to expire is evicted

    explicit TicketKeys(std::chrono::seconds ticket_lifetime);
    [[nodiscard]] std::chrono::seconds ticket_lifetime() const { return ticket_lifetime_; }

    /// Drops expired keys, and rotates this server's key if that is due. Returns the key for new tickets.
    TicketKey rotate(Clock::time_point now = Clock::now());
    [[nodiscard]] std::optional<TicketKey> find(std::string_view name, Clock::time_point now = Clock::now()) const;

    /// The concatenated names of all keys. They are not secret: each ticket begins with one.
    [[nodiscard]] std::string names() const;
    /// Serialises all keys that are not in `known_names`. The result is secret.
    [[nodiscard]] std::string encoded(std::string_view known_names = {}) const;
    /// Adds another object's encoded() keys, except those that would last over twice the tickets' lifetime.
    void merge(std::string_view encoded_keys, Clock::time_point now = Clock::now());

private:
    [[nodiscard]] bool is_live(const TicketKey& key, Clock::time_point now) const;
    void insert(const TicketKey& key);

    const std::chrono::seconds ticket_lifetime_;
    mutable std::mutex mutex_;
    TicketKey own_;
    std::vector<TicketKey> keys_;  // with the own one
};

}  // namespace zabd::tls
