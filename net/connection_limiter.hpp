// Limits on the number of client connections: per address, in total, and by the file descriptors that they take.
#pragma once

#include <cstddef>
#include <string>
#include <unordered_map>

namespace zabd::net {

class ConnectionLimiter {
public:
    struct Limits {
        std::size_t per_address_max = 0;  // 0: none
        std::size_t total_max = 0;        // 0: none
        std::size_t descriptors_max = 0;  // 0: none
    };
    explicit ConnectionLimiter(const Limits& limits) : limits_(limits) {}

    /// Counts a new connection and returns true. False, and not counted: a limit is reached.
    [[nodiscard]] bool try_admit(const std::string& address);
    /// Counts a connection that was let in before, whatever the limits are now.
    void force_admit(const std::string& address);
    /// The total limit is reached, or that of descriptors.
    [[nodiscard]] bool full() const {
        return (limits_.total_max != 0 && total_ >= limits_.total_max) || !has_descriptor();
    }
    /// A TLS handshake takes a second descriptor. False, and not counted: none is left.
    [[nodiscard]] bool try_admit_handshake() { return has_descriptor() && ++handshakes_ != 0; }
    void release_handshake() { --handshakes_; }
    /// Call once for every successful try_admit() and every force_admit(), when that connection is closed.
    void release(const std::string& address);
    [[nodiscard]] std::size_t total() const { return total_; }
    [[nodiscard]] std::size_t handshakes() const { return handshakes_; }

private:
    [[nodiscard]] bool has_descriptor() const {
        return limits_.descriptors_max == 0 || total_ + handshakes_ < limits_.descriptors_max;
    }

    Limits limits_;
    std::size_t handshakes_ = 0;
    std::size_t total_ = 0;
    std::unordered_map<std::string, std::size_t> by_address_;
};

}  // namespace zabd::net
