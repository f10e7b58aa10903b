// Detects changes of a node and its direct children by polling the tree.
//
// Why       Unlike watches, polling costs the same however busy the server is, works without a quorum, and adds no
//           watches or sessions to the lists that operators see. Changes between two polls coalesce into one event.
// Effects   none. Threads: one at a time.
//
// The children are read in slices, so a sweep over many children takes several reads. If there are at most `names_max`
// children, the event for a deleted child has its name; otherwise there is only kChildren for the parent.
#pragma once

#include "base/ids.hpp"
#include "core/inspect/inspect.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace zabd::admin {

struct NodeEvent {
    enum class Type : std::uint8_t { kCreated, kDeleted, kChanged, kChildren };
    std::string path;
    Type type = Type::kChanged;
    friend bool operator==(const NodeEvent&, const NodeEvent&) = default;
};
/// "created", "deleted", "changed", "children"
[[nodiscard]] std::string_view name_of(NodeEvent::Type type);

class NodePoller {
public:
    /// Remembers up to `names_max` children, in about `bytes_max` of memory.
    NodePoller(std::string path, std::size_t names_max, std::size_t bytes_max = SIZE_MAX)
        : path_(std::move(path)), names_max_(names_max), bytes_max_(bytes_max) {}

    [[nodiscard]] const std::string& path() const { return path_; }

    /// Compares the node's current state with the last one. The first call gives no events.
    void update(const core::NodeAnswer& answer, std::vector<NodeEvent>& events);

    /// Starts a sweep over the children, unless one is running or the last one began at `applied`: a zxid whose changes
    /// are visible in all later reads. Call it again and again, because a sweep misses what changes behind its cursor.
    void begin_sweep(Zxid applied);
    [[nodiscard]] bool sweeping() const { return sweeping_; }
    /// The query for the next slice of children.
    [[nodiscard]] core::WalkQuery query(std::size_t nodes_max) const;
    /// Compares a slice with the known children. Call it with the answer to query().
    void update(const core::WalkAnswer& slice, std::vector<NodeEvent>& events);

private:
    struct Child {
        Zxid czxid, mzxid, pzxid;
        std::uint64_t sweep = 0;  // the last sweep that found it
    };
    enum class Names : std::uint8_t { kNone, kCollecting, kKnown };  // does children_ hold all children?

    void update_child(const core::NodeView& child, std::vector<NodeEvent>& events);
    void end_sweep(std::vector<NodeEvent>& events);
    void forget_children(bool report, std::vector<NodeEvent>& events);

    std::string path_;
    std::size_t names_max_;
    std::size_t bytes_max_;
    std::size_t path_bytes_max_ = 0;  // the longest since children_ was last empty

    bool seen_before_ = false;
    bool exists_ = false;
    wire::Stat stat_{};  // zeros if the caller may not read it

    bool sweeping_ = false;
    std::uint64_t sweep_ = 0;
    std::string cursor_;
    Zxid since_{};    // changes up to this zxid were reported
    Zxid applied_{};  // becomes since_ at the end of the sweep
    Names names_ = Names::kNone;
    std::unordered_map<std::string, Child> children_;  // by path
};

}  // namespace zabd::admin
