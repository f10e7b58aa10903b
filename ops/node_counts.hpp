// Compares the trees of ZooKeeper members with those of all other members. ZooKeeper's srvr has no digest, so this uses
// the number of nodes at the same zxid. zabd members compare digests among themselves.
//
// Use       add() rounds of answers while undecided(), and then read differences().
// Why       ZooKeeper reads zxid and count at different times, so under load a single answer proves nothing.
// Rules     Two servers differ if kWitnesses rounds show the same difference before any round shows that they agree.
#pragma once

#include "ops/probe.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <utility>
#include <vector>

namespace zabd::ops {

class NodeCounts {
public:
    static constexpr int kWitnesses = 10;
    /// Servers are named by their place in a round.
    struct Difference {
        std::size_t smaller = 0;
        std::size_t larger = 0;
        std::uint64_t nodes = 0;
        friend auto operator<=>(const Difference&, const Difference&) = default;
    };

    /// Each round has the same servers in the same order. A server without a quorum is not compared.
    void add(std::span<const std::optional<SrvrAnswer>> round);
    /// Whether another round could tell more.
    [[nodiscard]] bool undecided() const { return undecided_; }
    [[nodiscard]] const std::vector<Difference>& differences() const { return differences_; }

private:
    struct Pair {
        bool decided = false;
        std::map<Difference, int> witnesses;
    };

    std::map<std::pair<std::size_t, std::size_t>, Pair> pairs_;
    std::vector<Difference> differences_;
    bool undecided_ = false;
};

}  // namespace zabd::ops
