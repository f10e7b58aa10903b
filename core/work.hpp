// The work that the core has done, and how much more it may do before others get their turn.
//
// Why       one thread serves all clients and the other members. So no step may take long, and the core has no clock to
//           see how long it takes. It counts nodes, events and bytes instead, which gives the same result in every run.
// Unit      about 10 ns of the core's thread, with what the shells do for the outputs.
// Rule      whoever has a piece of work asks left() before it begins, and adds the cost afterwards. So a step exceeds
//           its grant by one piece at most. What is put off makes Core::has_work() true.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>

namespace zabd::core {

class Work {
public:
    static constexpr std::int64_t kPerMicrosecond = 100;

    static constexpr std::uint64_t kRequest = 25;      // to answer a small read
    static constexpr std::uint64_t kTransaction = 50;  // to propose one, or to apply one
    static constexpr std::uint64_t kNodeChanged = 40;
    static constexpr std::uint64_t kNodeListed = 2;
    static constexpr std::uint64_t kPathListed = 10;  // to put a path together from the names
    static constexpr std::uint64_t kWatch = 40;       // to add or remove one
    static constexpr std::uint64_t kEvent = 3;        // to note one for a client, or to write it
    static constexpr std::uint64_t kRecipient = 400;  // to write to one more socket

    [[nodiscard]] static constexpr std::uint64_t of_bytes(std::size_t bytes) { return bytes / 16; }

    /// So much may be done from now on, whatever was left. Until the first call there is no limit.
    void grant(std::uint64_t units) { allowed_ = done_ + units; }
    void add(std::uint64_t units) { done_ += units; }
    [[nodiscard]] bool left() const { return done_ < allowed_; }
    /// Since the start.
    [[nodiscard]] std::uint64_t done() const { return done_; }

private:
    std::uint64_t done_ = 0;
    std::uint64_t allowed_ = std::numeric_limits<std::uint64_t>::max();
};

}  // namespace zabd::core
