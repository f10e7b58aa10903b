// A copy of a tree of znodes, built from reads of single nodes, or from a snapshot and the changes of its feed.
//
// Effects   none.
// Order     Updates must come in the order in which the nodes were read, by one session. A node that was deleted and
//           created again is recognised by its czxid (its version may be the same); all nodes below the old one are
//           then removed.
// Bounds    The copy needs memory for paths and data; children() takes logarithmic time for each child.
#pragma once

#include "client/types.hpp"
#include "recipes/feed.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::recipes {

struct TreeChange {
    enum class Type : std::uint8_t { kAdded, kChanged, kRemoved };  // kChanged: of the data
    Type type{};
    std::string path;

    friend bool operator==(const TreeChange&, const TreeChange&) = default;
};
using TreeChanges = std::vector<TreeChange>;

class TreeMirror {
public:
    // These functions apply the result of a read, and return the changes of this copy.
    TreeChanges update_node(std::string_view path, client::NodeData node);
    TreeChanges remove_node(std::string_view path);
    /// `names` are all children of a node that is in this copy. Removes all others.
    TreeChanges update_children(std::string_view path, const std::set<std::string>& names);

    /// For the nodes of a snapshot, each only once.
    void add(std::string path, client::NodeData node);
    /// Whether a feed of `root` can have these changes next, if this copy has all that its client may read.
    [[nodiscard]] bool fits(std::string_view root, const std::vector<Change>& changes) const;
    /// For changes that fit. The Stats of the nodes and of their parents become the server's.
    TreeChanges apply(std::vector<Change> changes);
    /// The removals, children first; then the rest, parents first.
    [[nodiscard]] TreeChanges changes_to(const TreeMirror& later) const;

    /// nullptr: no such node. The pointer is valid until the next update.
    [[nodiscard]] const client::NodeData* find(std::string_view path) const;
    /// The names of the children, sorted.
    [[nodiscard]] std::vector<std::string> children(std::string_view path) const;
    [[nodiscard]] std::size_t size() const { return nodes_.size(); }
    /// Total size of paths and data.
    [[nodiscard]] std::size_t bytes() const { return bytes_; }

private:
    using Nodes = std::map<std::string, client::NodeData, std::less<>>;

    void count_in_parent(const Change& change);
    void erase_below(std::string_view path, TreeChanges& changes);
    Nodes::iterator erase(Nodes::iterator node, TreeChanges& changes);

    Nodes nodes_;
    std::size_t bytes_ = 0;
};

}  // namespace zabd::recipes
