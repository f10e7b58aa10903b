// The room in the send buffers of all clients together, and the clients whose large answers wait for it.
//
// Room      is what the shell has said at the begin of the batch, less what was sent since.
// Largest   An answer may take three quarters of the buffers. Slow readers can hold the rest for long.
#pragma once

#include "base/ids.hpp"
#include "core/inputs.hpp"

#include <algorithm>
#include <cstddef>
#include <set>
#include <utility>

namespace zabd::core {

class SendBuffers {
public:
    /// Answers of up to `small_bytes` never wait.
    explicit SendBuffers(std::size_t small_bytes) : small_bytes_(small_bytes) {}

    void set_use(SendBufferUse use) { use_ = use; }
    /// See SendBuffersFull.
    void set_full(bool full) { full_ = full; }
    void add(std::size_t bytes) { use_.bytes += bytes; }

    [[nodiscard]] bool full() const { return full_; }
    [[nodiscard]] std::size_t free_bytes() const { return use_.free_bytes(); }
    [[nodiscard]] std::size_t answer_bytes_max() const { return use_.bytes_max / 4 * 3; }
    /// False: admits() is true for any answer, so nobody needs its size.
    [[nodiscard]] bool are_short() const { return full_ || free_bytes() < answer_bytes_max(); }

    /// `bytes` is an upper bound. False: take_woken() will return the connection.
    [[nodiscard]] bool admits(ConnectionId connection, std::size_t bytes) {
        bytes = std::min(bytes, answer_bytes_max());
        if (bytes <= small_bytes_ || fits(bytes)) return true;
        least_wanted_ = waiting_.empty() ? bytes : std::min(least_wanted_, bytes);
        waiting_.insert(connection);
        return false;
    }
    void forget(ConnectionId connection) { waiting_.erase(connection); }
    /// Returns all clients that wait, or none.
    [[nodiscard]] std::set<ConnectionId> take_woken() {
        if (waiting_.empty() || !fits(std::min(least_wanted_, answer_bytes_max()))) return {};
        return std::exchange(waiting_, {});
    }

private:
    [[nodiscard]] bool fits(std::size_t bytes) const { return !full_ && bytes <= free_bytes(); }

    std::size_t small_bytes_;
    SendBufferUse use_;
    bool full_ = false;
    std::set<ConnectionId> waiting_;
    std::size_t least_wanted_ = 0;
};

}  // namespace zabd::core
