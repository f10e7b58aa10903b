// Builds a state from the elements of a snapshot, one element after the other.
//
// Rules     nodes and ACL lists get new ids, in the order in which they arrive. Equal ACL lists, which a stream may
//           contain under several ids, become one list.
// Errors    add() returns false for an element that does not fit the earlier ones. The object must not be used after
//           that.
#pragma once

#include "base/state_images.hpp"
#include "session/table.hpp"
#include "wire/snapshot_stream.hpp"
#include "znode/apply.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace zabd::core {

class SnapshotState {
public:
    using SessionPredicate = std::function<bool(SessionId)>;
    /// `fuzzy`: the snapshot was written while transactions were being applied. `has_zookeeper_password`: whether the
    /// session may have the password that ZooKeeper computes for it; the stream does not say this.
    SnapshotState(bool fuzzy, SessionPredicate has_zookeeper_password)
        : fuzzy_(fuzzy), has_zookeeper_password_(std::move(has_zookeeper_password)) {}

    /// Appends images of what the element adds to the state.
    [[nodiscard]] bool add(wire::SnapshotElement&& element, StateImages& images);
    [[nodiscard]] const znode::Tree& tree() const { return tree_; }
    [[nodiscard]] const session::Table& sessions() const { return sessions_; }
    [[nodiscard]] std::uint64_t memory_bytes() const { return tree_.memory_bytes() + acls_.memory_bytes(); }
    [[nodiscard]] NodeId next_node() const { return node_next_; }

    struct Loaded {
        znode::State state;
        session::Table sessions;
    };
    /// The complete state. Requires that the tree has a root. The object is empty afterwards.
    [[nodiscard]] Loaded finish();

private:
    [[nodiscard]] bool add(wire::SnapshotSession&& session, StateImages& images);
    [[nodiscard]] bool add(wire::SnapshotAcl&& acl, StateImages& images);
    [[nodiscard]] bool add(wire::SnapshotNode&& node, StateImages& images);
    [[nodiscard]] std::optional<AclId> id_of(const wire::AclList& list, StateImages& images);
    [[nodiscard]] std::optional<AclId> acl_named(std::int64_t id_of_stream, StateImages& images);
    [[nodiscard]] bool place(const std::string& path, NodeRecord& record);

    bool fuzzy_;
    SessionPredicate has_zookeeper_password_;
    session::Table sessions_;
    znode::AclTable acls_;
    znode::Tree tree_ = znode::Tree::empty();
    std::map<std::int64_t, AclId> acl_of_stream_;
    std::multimap<std::size_t, AclId> acls_by_hash_;  // of the encoded list, which as a key would be a second copy
    NodeId node_next_ = NodeId::kRoot;
    std::string parent_path_;  // of the last node
    NodeId parent_ = NodeId::kNone;
};

}  // namespace zabd::core
