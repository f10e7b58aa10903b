// One snapshot (wire/feed.hpp): walks a subtree as it was at a position, a page at a time, while the tree changes.
//
// Rules     A node is taken from FormerNodes if it has changed since, and else from the tree. Siblings are in the order of
//           their ids in both, so the two merge.
// Bounds    For each level of its path, the walk keeps one run of siblings: 4 KiB, or 8 MiB if they are to be sorted.
#pragma once

#include "core/context.hpp"
#include "core/feeds/former_nodes.hpp"
#include "wire/feed.hpp"
#include "znode/acl_rules.hpp"

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::core {

class SnapshotWalk {
public:
    /// As of now. Take the first page before the next transaction.
    SnapshotWalk(std::string_view root, wire::Scope scope, wire::Position position)
        : root_(root), scope_(scope), position_(position), path_(root) {}

    /// See SubtreeQuery::bytes_max.
    struct Room {
        std::size_t bytes_max;
        std::size_t bytes_wanted = 0;
    };
    struct Page {
        const CoreContext& core;
        const FormerNodes& former;
        znode::Permissions& permissions;
        std::size_t bytes_max;  // the last node exceeds it
        std::string& entries;
        Room* room = nullptr;
    };
    /// kInterrupted: the caller has lost a permission that it had at the position.
    [[nodiscard]] wire::BatchStatus write(const Page& page);

    [[nodiscard]] const std::string& root() const { return root_; }
    [[nodiscard]] wire::Position position() const { return position_; }
    /// In memory, roughly.
    [[nodiscard]] std::size_t bytes() const { return sizeof *this + root_.size() + path_.size() + run_bytes_; }

private:
    struct Child {
        NodeId id = NodeId::kNone;
        std::string name{};
    };
    /// A node whose children are being written.
    struct Level {
        NodeId id;
        std::size_t path_size;
        std::vector<Child> run{};  // a heap, whose top is the next child
        NodeId collected{};        // no run will have an id up to this one
        Child last_live{};         // of the collected children that were in the tree
        bool exhausted = false;
    };

    /// Writes the node at path_, and descends if it may, unless it lacks room. False: a permission was lost.
    [[nodiscard]] bool visit(const Page& page, const FormerNode* former, NodeId id);
    /// Collects the next run of the level at path_.
    void collect(const Page& page, Level& level);
    /// The first child in the tree that no run has had. nullptr: there is none.
    [[nodiscard]] const znode::Node* first_uncollected(const Page& page, const Level& level) const;
    [[nodiscard]] auto comes_later() const;

    std::string root_;
    wire::Scope scope_;
    wire::Position position_;
    std::string path_;
    std::vector<Level> levels_;
    bool begun_ = false;
    std::size_t run_bytes_ = 0;
};

}  // namespace zabd::core
