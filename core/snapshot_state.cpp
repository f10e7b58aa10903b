#include "core/snapshot_state.hpp"

#include "wire/jute.hpp"
#include "znode/path.hpp"

#include <utility>
#include <variant>

namespace zabd::core {
namespace {

const wire::AclList& open_list() {
    static const wire::AclList list{{wire::kAllPermissions, {"world", "anyone"}}};
    return list;
}

}  // namespace

bool SnapshotState::add(wire::SnapshotElement&& element, StateImages& images) {
    return std::visit([&](auto& part) { return add(std::move(part), images); }, element);
}

bool SnapshotState::add(wire::SnapshotSession&& session, StateImages& images) {
    if (session.session == SessionId::kNone || session.timeout_ms <= 0 || sessions_.is_open(session.session))
        return false;
    const bool zookeeper = has_zookeeper_password_(session.session);
    sessions_.open(session.session, Millis(session.timeout_ms), zookeeper);
    images.sessions.push_back(SessionImage::open(session.session, session.timeout_ms, zookeeper));
    return true;
}

bool SnapshotState::add(wire::SnapshotAcl&& acl, StateImages& images) {
    const auto list = wire::decoded<wire::AclList>(acl.encoded_list);
    if (!list) return false;
    const auto id = id_of(*list, images);
    return id && acl_of_stream_.emplace(acl.id, *id).second;
}

std::optional<AclId> SnapshotState::id_of(const wire::AclList& list, StateImages& images) {
    if (list == open_list()) return AclId::kOpen;
    auto encoded = wire::encoded(list);
    const auto hash = std::hash<std::string>()(encoded);
    for (auto [known, end] = acls_by_hash_.equal_range(hash); known != end; ++known)
        if (acls_.list(known->second) == list) return known->second;
    const AclId id{static_cast<std::uint32_t>(acls_by_hash_.size() + 1)};
    if (!acls_.restore(id, encoded)) return std::nullopt;
    acls_by_hash_.emplace(hash, id);
    images.acls.push_back({id, std::move(encoded)});
    return id;
}

/// A fuzzy snapshot begins with its ACL lists, so a node may refer to a list that was created later. The transaction
/// that created it says what the list is. Until that is replayed, nobody has any permission on the node.
std::optional<AclId> SnapshotState::acl_named(std::int64_t id_of_stream, StateImages& images) {
    if (id_of_stream == wire::kOpenAclInStream) return AclId::kOpen;
    const auto known = acl_of_stream_.find(id_of_stream);
    if (known != acl_of_stream_.end()) return known->second;
    if (!fuzzy_) return std::nullopt;
    return id_of({{0, {"world", "anyone"}}}, images);
}

bool SnapshotState::add(wire::SnapshotNode&& node, StateImages& images) {
    auto record = wire::stat_of(node);
    if (node.path != znode::kRootPath && !place(node.path, record)) return false;
    const auto acl = acl_named(node.acl, images);
    if (!acl) return false;
    record.acl = *acl;
    record.id = node_next_;
    if (!tree_.restore(record, node.data)) return false;
    node_next_ = NodeId{static_cast<std::uint64_t>(node_next_) + 1};
    images.nodes.push_back({.record = std::move(record), .data_changed = true, .data = std::move(node.data)});
    return true;
}

bool SnapshotState::place(const std::string& path, NodeRecord& record) {
    if (path.empty() || path.front() != '/') return false;
    const auto parent_path = znode::parent_path(path);
    if (parent_ == NodeId::kNone || parent_path != parent_path_) {
        const auto* parent = tree_.find(parent_path);
        if (parent == nullptr) return false;
        parent_ = parent->id;
        parent_path_ = parent_path;
    }
    record.parent = parent_;
    record.name = znode::base_name(path);
    return true;
}

SnapshotState::Loaded SnapshotState::finish() {
    tree_.restore_next_id(node_next_);
    return {znode::State(std::move(acls_), std::move(tree_)), std::move(sessions_)};
}

}  // namespace zabd::core
