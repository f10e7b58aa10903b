// Nodes as they were before a transaction changed or deleted them: copy-on-write for all open snapshots together.
//
// Bounds    A node is saved once for each snapshot that has begun since it was last saved. Its data are shared.
#pragma once

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "base/ring.hpp"
#include "wire/stat.hpp"
#include "znode/state.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <tuple>

namespace zabd::core {

struct FormerNode {
    std::string name;
    wire::Stat stat;
    std::int64_t owner = 0;
    Bytes data;
    znode::SharedAcl acl;  // nullptr: the open one
    std::size_t bytes = 0;
};

class FormerNodes {
public:
    /// The transaction at `zxid` is about to change the node. `newest`: the position of the newest snapshot.
    void save(const znode::Node& node, const znode::State& state, Zxid zxid, Zxid newest) {
        const auto parent = node.parent == znode::kNoSlot ? NodeId::kNone : state.tree.at(node.parent).id;
        if (node.czxid > newest || find(parent, node.id, newest)) return;
        constexpr std::size_t kEntryBytes = 256;
        const bool open = node.acl == AclId::kOpen;
        const auto bytes =
            kEntryBytes + node.name().size() + node.data.size() + (open ? 0 : state.acls.encoded_bytes(node.acl));
        FormerNode former{std::string(node.name()),
                          znode::stat_of(node),
                          node.owner(),
                          node.data,
                          open ? nullptr : state.acls.share(node.acl),
                          bytes};
        by_age_.push_back(nodes_.emplace(Key(parent, node.id, zxid), std::move(former)).first);
        bytes_ += bytes;
    }

    /// The node as of `position`. nullptr: it has not changed since.
    [[nodiscard]] const FormerNode* find(NodeId parent, NodeId id, Zxid position) const {
        const auto found = nodes_.upper_bound({parent, id, position});
        const bool same =
            found != nodes_.end() && std::get<0>(found->first) == parent && std::get<1>(found->first) == id;
        return same ? &found->second : nullptr;
    }
    /// The lowest id above `after` among the saved children. kNone: there is none.
    [[nodiscard]] NodeId next_child(NodeId parent, NodeId after) const {
        const auto found = nodes_.upper_bound({parent, after, kZxidUnknown});
        return found != nodes_.end() && std::get<0>(found->first) == parent ? std::get<1>(found->first) : NodeId::kNone;
    }

    /// Drops the oldest node, unless a snapshot at `position` may need it. False: none was dropped.
    bool drop_one(Zxid position) {
        if (by_age_.empty() || std::get<Zxid>(by_age_.front()->first) > position) return false;
        bytes_ -= by_age_.front()->second.bytes;
        nodes_.erase(by_age_.pop_front());
        return true;
    }
    [[nodiscard]] std::size_t bytes() const { return bytes_; }

private:
    using Key = std::tuple<NodeId, NodeId, Zxid>;  // parent, node, and the transaction that changed it
    using Nodes = std::map<Key, FormerNode>;

    Nodes nodes_;
    Ring<Nodes::iterator> by_age_;
    std::size_t bytes_ = 0;
};

}  // namespace zabd::core
