// Limits on the number of client connections: per address, in total, and by the file descriptors that they take.
//
// Memory limits only the clients, which are the connections that send frames. So a server that is short of memory still
// answers four-letter words, and can tell why it refuses.
#pragma once

#include "net/spare_descriptors.hpp"

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>

namespace zabd::net {

class ConnectionLimiter {
public:
    struct Limits {
        std::size_t per_address_max = 0;  // 0: none
        std::size_t total_max = 0;        // 0: none
        std::size_t descriptors_max = 0;  // 0: none
        std::shared_ptr<SpareDescriptors> spare = std::make_shared<SpareDescriptors>();
    };
    explicit ConnectionLimiter(const Limits& limits) : limits_(limits) { offer_spare(); }

    /// Counts a new connection. If a limit is reached, returns false and does not count it.
    [[nodiscard]] bool try_admit(const std::string& address);
    /// Counts a connection that is already established, regardless of the current limits.
    void force_admit(const std::string& address);
    /// Whether the limit on all connections or on descriptors is reached.
    [[nodiscard]] bool full() const {
        return (limits_.total_max != 0 && total_ >= limits_.total_max) || !has_descriptor();
    }
    /// Counts the second descriptor that a TLS handshake needs. Returns false if none is left.
    [[nodiscard]] bool try_admit_handshake() { return has_descriptor() && ++handshakes_ != 0; }
    void release_handshake() { --handshakes_; }
    /// Call once for every successful try_admit() and every force_admit(), when that connection is closed.
    void release(const std::string& address);
    [[nodiscard]] std::size_t total() const { return total_; }
    [[nodiscard]] std::size_t handshakes() const { return handshakes_; }

    /// With a value, the number of clients may not grow, except up to that value. nullopt lifts the limit.
    void freeze_clients(std::optional<std::size_t> allowed);
    [[nodiscard]] bool clients_full() const { return clients_max_ && clients_ >= *clients_max_; }
    void add_client() { ++clients_; }
    void release_client() { --clients_; }

private:
    [[nodiscard]] bool has_descriptor() const {
        return limits_.descriptors_max == 0 || total_ + handshakes_ + limits_.spare->lent() < limits_.descriptors_max;
    }
    void offer_spare() const {
        limits_.spare->set_own_use({.used = total_ + handshakes_, .max = limits_.descriptors_max});
    }

    Limits limits_;
    std::size_t handshakes_ = 0;
    std::size_t total_ = 0;
    std::size_t clients_ = 0;
    std::optional<std::size_t> clients_max_;
    std::unordered_map<std::string, std::size_t> by_address_;
};

}  // namespace zabd::net
