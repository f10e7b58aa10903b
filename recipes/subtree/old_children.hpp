// The old children of a node, with all nodes below them.
//
// Rules     A child is old if every node of its subtree was last written before a given time, and none is ephemeral. So
//           a subtree that is still in use stays whole, and a lock keeps its holder.
// Bounds    A small subtree waits in memory for that verdict. A large one is walked twice.
#pragma once

#include "recipes/subtree/walk.hpp"

#include <cstdint>
#include <deque>
#include <string>

namespace zabd::recipes::subtree {

class OldChildren : public Visits {
public:
    /// `before_ms` is compared with Stat::mtime.
    OldChildren(const client::Handle& client, std::string parent, std::int64_t before_ms);

    boost::asio::awaitable<std::optional<Visit>> next() override;

private:
    enum class Verdict : std::uint8_t { kOpen, kOld, kInUse };

    [[nodiscard]] bool is_old(const Visit& node) const;
    [[nodiscard]] boost::asio::awaitable<Verdict> judge(std::string child) const;

    client::Handle client_;
    std::int64_t before_ms_;
    Walk walk_;
    Verdict verdict_ = Verdict::kInUse;  // of the current child
    std::deque<Visit> waiting_;          // its nodes, while that is open
    std::deque<Visit> ready_;
};

}  // namespace zabd::recipes::subtree
