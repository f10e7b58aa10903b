// Reads a subtree as of one position. If the server has no snapshots, it walks the subtree instead.
//
// Errors    Those of a Walk, and kSnapshotLost: begin again with a new reader.
#pragma once

#include "recipes/subtree/snapshot.hpp"
#include "recipes/subtree/walk.hpp"

#include <optional>
#include <string>

namespace zabd::ops::subtree {

/// How often a command begins again after kSnapshotLost, if it can.
inline constexpr int kRereadsMax = 3;

class StateReader : public recipes::subtree::Visits {
public:
    /// `options.detailed` is not set, and `depth_max` is 0, 1 or unlimited. ClickHouse Keeper must not be asked for a
    /// snapshot, so it needs `only_walks`.
    StateReader(const client::Handle& client, std::string root, recipes::subtree::WalkOptions options, bool only_walks);

    boost::asio::awaitable<std::optional<recipes::subtree::Visit>> next() override;

    /// Once next() has returned nullopt or thrown kNoNode. nullopt: it has walked.
    [[nodiscard]] std::optional<wire::Position> position() const;
    /// It has walked while the server applied writes, so the nodes may never have existed together.
    [[nodiscard]] bool may_be_mixed() const { return walk_ && client_.last_zxid() != begun_at_; }

private:
    client::Handle client_;
    std::string root_;
    recipes::subtree::WalkOptions options_;
    std::optional<recipes::subtree::Snapshot> snapshot_;  // exactly one of these two is set
    std::optional<recipes::subtree::Walk> walk_;
    Zxid begun_at_;
    bool has_root_ = false;
};

/// The warning for may_be_mixed().
inline constexpr const char* kMixedState =
    "the server has no snapshots and was written to meanwhile, so the nodes may be of different moments";

}  // namespace zabd::ops::subtree
