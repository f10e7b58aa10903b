#include "znode/tree.hpp"

#include "base/assert.hpp"
#include "znode/digest.hpp"
#include "znode/owner.hpp"
#include "znode/path.hpp"

#include <algorithm>
#include <optional>
#include <utility>

namespace zabd::znode {

namespace {

std::uint32_t digest_of(const Node& node, std::string_view path) {
    return node.plain() ? compute_digest(node, path) : node.details().digest;
}

bool is_container(const Node& node) { return kind_of(node.owner()) == Kind::kContainer; }

/// Key in Tree::ttl_deadlines_; nullopt for other kinds of nodes, and for those with children.
std::optional<std::pair<WallTime, NodeId>> deadline_key(const Node& node) {
    if (kind_of(node.owner()) != Kind::kTtl || node.child_count() > 0) return std::nullopt;
    const auto mtime_ms = std::min(node.mtime_ms(), INT64_MAX - kTtlMsMax);  // an imported one may be anything
    return std::pair(WallTime{mtime_ms + ttl_of(node.owner())}, node.id);
}

/// Key in Tree::ephemerals_; nullopt for other kinds of nodes.
std::optional<std::pair<SessionId, NodeId>> ephemeral_key(const Node& node) {
    if (kind_of(node.owner()) != Kind::kEphemeral) return std::nullopt;
    return std::pair(static_cast<SessionId>(node.owner()), node.id);
}

std::uint64_t memory_bytes_of(const Node& node) {
    return kNodeBytes + (node.plain() ? 0 : sizeof(NodeDetails)) +
           (node.owner() == kPersistentOwner ? 0 : kOwnedNodeBytes) + heap_bytes(node.node_name.heap_bytes()) +
           heap_bytes(node.data.size());
}

constexpr NodeId kLastId{~std::uint64_t{0}};

std::int32_t one_more(std::int32_t count) {
    return static_cast<std::int32_t>(static_cast<std::uint32_t>(count) + 1);  // wraps, as in Java
}

NodeId after(NodeId id) { return static_cast<NodeId>(static_cast<std::uint64_t>(id) + 1); }

}  // namespace

wire::Stat stat_of(const Node& node) {
    const auto cversion = 2 * static_cast<std::uint32_t>(node.creations()) - node.child_count();  // wraps, as in Java
    return {
        .czxid = node.czxid,
        .mzxid = node.mzxid(),
        .ctime = node.ctime_ms(),
        .mtime = node.mtime_ms(),
        .version = node.version(),
        .cversion = static_cast<std::int32_t>(cversion),
        .aversion = node.aversion(),
        .ephemeral_owner = visible_owner(node.owner()),
        .data_length = static_cast<std::int32_t>(node.data.size()),
        .num_children = static_cast<std::int32_t>(node.child_count()),
        .pzxid = node.pzxid(),
    };
}

// --- A fresh tree ----------------------------------------------------------------------------------------------------

Tree::Tree(AclId config_acl) {
    for (const auto path : {kRootPath, kSystemPath, kQuotaPath, kConfigPath}) {
        const bool config = path == kConfigPath;
        add(path, path == kRootPath ? kNoSlot : slot_of(parent_path(path)),
            {.id = next_id_,
             .czxid{},
             .acl = config ? config_acl : AclId::kOpen,
             .details{.mzxid{}, .pzxid{}, .aversion = config ? -1 : 0},  // as in ZooKeeper
             .data = Bytes::copy_of(std::string_view())});
    }
}

Tree Tree::empty() { return Tree(); }

// --- Reading ---------------------------------------------------------------------------------------------------------

const Node* Tree::find(const HashedPath& path) const {
    const Slot slot = slot_of(path);
    return slot == kNoSlot ? nullptr : &store_.at(slot);
}

std::string Tree::path_of(const Node& node) const {
    if (node.parent == kNoSlot) return std::string(kRootPath);
    std::string path;
    write_path(node, path);
    return path;
}

void Tree::write_path(const Node& node, std::string& path) const {
    std::size_t size = 0;
    for (const Node* level = &node; level->parent != kNoSlot; level = &at(level->parent)) {
        size += 1 + level->name().size();
    }
    path.resize(size);
    for (const Node* level = &node; level->parent != kNoSlot; level = &at(level->parent)) {
        const auto name = level->name();
        size -= name.size();
        name.copy(path.data() + size, name.size());
        path[--size] = '/';
    }
}

void Tree::for_each_child(const Node& node, const std::function<void(const Node&)>& visit) const {
    for (Slot slot = node.first_child(); slot != kNoSlot; slot = at(slot).next_sibling) visit(at(slot));
}

void Tree::for_each_in_subtree(const Node& top, const std::function<void(const Node&)>& visit) const {
    const Node* node = &top;
    for (;;) {
        visit(*node);
        if (node->first_child() != kNoSlot) {
            node = &at(node->first_child());
            continue;
        }
        while (node != &top && node->next_sibling == kNoSlot) node = &at(node->parent);
        if (node == &top) return;
        node = &at(node->next_sibling);
    }
}

std::size_t Tree::descendant_count(const Node& node) const {
    return node.first_child() == kNoSlot ? 0 : store_.descendants(at(node.first_child()).parent);
}

void Tree::count_ephemerals_in(const SubtreeCounts::Tops& tops) {
    if (!ephemerals_.subtrees().choose(tops)) return;
    std::string path;
    for (const auto& [key, slot] : ephemerals_.slots()) {
        write_path(at(slot), path);
        ephemerals_.subtrees().add(path);
    }
}

std::vector<std::string> Tree::ephemerals_of(SessionId session, std::size_t max) const {
    std::vector<std::string> paths;
    const auto& slots = ephemerals_.slots();
    auto entry = slots.lower_bound({session, NodeId::kNone});
    for (; entry != slots.end() && entry->first.first == session && paths.size() < max; ++entry) {
        paths.push_back(path_of(at(entry->second)));
    }
    return paths;
}

std::size_t Tree::ephemeral_count_of(SessionId session) const {
    return static_cast<std::size_t>(ephemerals_.usages().of(session).count);
}

void Tree::for_each_ephemeral_owner(const std::function<void(SessionId)>& visit) const {
    const auto& slots = ephemerals_.slots();
    for (auto entry = slots.begin(); entry != slots.end(); entry = slots.upper_bound({entry->first.first, kLastId}))
        visit(entry->first.first);
}

NodeRecord Tree::record_of(const Node& node) const {
    return {
        .id = node.id,
        .parent = node.parent == kNoSlot ? NodeId::kNone : at(node.parent).id,
        .name = std::string(node.name()),
        .czxid = node.czxid,
        .mzxid = node.mzxid(),
        .pzxid = node.pzxid(),
        .ctime_ms = node.ctime_ms(),
        .mtime_ms = node.mtime_ms(),
        .version = node.version(),
        .creations = node.creations(),
        .aversion = node.aversion(),
        .owner = node.owner(),
        .acl = node.acl,
    };
}

// --- Changing --------------------------------------------------------------------------------------------------------

const Node& Tree::create(Creation creation) {
    const HashedPath hashed(creation.path);
    store_.prefetch(hashed);
    const auto parent_path_ = parent_path(creation.path);
    const Slot parent_slot = slot_of(parent_path_);
    ZABD_ASSERT(parent_slot != kNoSlot);
    Node& parent = store_.at(parent_slot);
    ZABD_ASSERT(kind_of(parent.owner()) != Kind::kEphemeral);
    auto creations = creation.parent_creations;
    if (creation.parent_may_be_newer && creations == -1) creations = one_more(parent.creations());
    ZABD_ASSERT(creation.parent_may_be_newer || creations == one_more(parent.creations()));
    if (creations == one_more(parent.creations()) || creations > parent.creations()) {  // the count may wrap around
        update(parent, parent_path_, [&](NodeDetails& details) {
            details.creations = creations;
            details.pzxid = creation.zxid;
        });
    }

    const Slot slot = add(hashed, parent_slot,
                          {.id = next_id_,
                           .czxid = creation.zxid,
                           .acl = creation.acl,
                           .details{.mzxid = creation.zxid,
                                    .pzxid = creation.zxid,
                                    .ctime_ms = creation.time_ms,
                                    .mtime_ms = creation.time_ms,
                                    .owner = creation.owner},
                           .data = std::move(creation.data)});
    ZABD_ASSERT(slot != kNoSlot);
    return at(slot);
}

void Tree::remove(std::string_view path, Zxid zxid) {
    const HashedPath hashed(path);
    const Slot slot = slot_of(hashed);
    ZABD_ASSERT(slot != kNoSlot);
    const Node& node = store_.at(slot);
    ZABD_ASSERT(node.parent != kNoSlot);
    ZABD_ASSERT(node.first_child() == kNoSlot);
    Node& parent = store_.at(node.parent);
    const auto above = parent_path(path);
    update(parent, above, [&](NodeDetails& details) { details.pzxid = std::max(details.pzxid, zxid); });
    digest_ -= digest_of(node, path);
    uncount(node, path);
    unlink(slot, details_of(parent, above));
    add_deadline(node.parent);
    store_.remove(hashed, slot);
}

const Node& Tree::raise_pzxid(std::string_view path, Zxid zxid) {
    Node& node = existing(path);
    update(node, path, [&](NodeDetails& details) { details.pzxid = std::max(details.pzxid, zxid); });
    return node;
}

const Node& Tree::set_data(const DataChange& change) {
    const Slot slot = slot_of(change.path);
    ZABD_ASSERT(slot != kNoSlot);
    Node& node = store_.at(slot);
    auto& details = details_of(node, change.path);
    remove_deadline(node);
    details.version = change.version;
    details.mzxid = change.zxid;
    details.mtime_ms = change.time_ms;
    add_deadline(slot);
    bytes_ -= node.data.size();
    memory_bytes_ -= heap_bytes(node.data.size());
    node.data.assign(change.data);
    bytes_ += node.data.size();
    memory_bytes_ += heap_bytes(node.data.size());
    set_digest(details, compute_digest(node, change.path));
    return node;
}

const Node& Tree::set_acl(std::string_view path, AclId acl, std::int32_t aversion) {
    Node& node = existing(path);
    node.acl = acl;
    update(node, path, [&](NodeDetails& details) { details.aversion = aversion; });
    return node;
}

const Node& Tree::refresh_data(std::string_view path, std::string_view data) {
    const Node& node = existing(path);
    return set_data(
        {.path = path, .data = data, .version = node.version(), .zxid = node.mzxid(), .time_ms = node.mtime_ms()});
}

Node& Tree::existing(std::string_view path) {
    const Slot slot = slot_of(path);
    ZABD_ASSERT(slot != kNoSlot);
    return store_.at(slot);
}

NodeDetails& Tree::details_of(Node& node, std::string_view path) {
    if (node.plain()) {
        node.add_details(node.details());
        node.details_->digest = compute_digest(node, path);
        memory_bytes_ += sizeof(NodeDetails);
    }
    return *node.details_;
}

void Tree::set_digest(NodeDetails& details, std::uint32_t digest) {
    digest_ -= std::exchange(details.digest, digest);
    digest_ += digest;
}

Slot Tree::add(const HashedPath& path, Slot parent, NewNode&& values) {
    ZABD_ASSERT(values.id >= next_id_);
    // First the digest, while the processor fetches what store_.prefetch() has asked for.
    values.details.digest = compute_digest(path.path, values.data.view(), values.czxid, values.details);
    const Slot slot = store_.add(path, parent, base_name(path.path));
    if (slot == kNoSlot) return slot;
    next_id_ = after(values.id);
    Node& node = store_.at(slot);
    node.id = values.id;
    node.czxid = values.czxid;
    node.acl = values.acl;
    node.data = std::move(values.data);
    node.ctime_ms_ = values.details.ctime_ms;
    auto if_plain = node.details();
    if_plain.digest = values.details.digest;
    if (values.details != if_plain) node.add_details(values.details);
    node.previous_sibling = slot;
    if (parent != kNoSlot) {
        remove_deadline(at(parent));
        link(slot, details_of(store_.at(parent), parent_path(path.path)));
    }

    digest_ += values.details.digest;
    count(slot, path.path);
    return slot;
}

void Tree::link(Slot slot, NodeDetails& of_parent) {
    if (of_parent.child_count++ == 0) return void(of_parent.first_child = slot);
    const Slot last = std::exchange(store_.at(of_parent.first_child).previous_sibling, slot);
    store_.at(slot).previous_sibling = last;
    store_.at(last).next_sibling = slot;
}

void Tree::unlink(Slot slot, NodeDetails& of_parent) {
    const Node& node = store_.at(slot);
    ZABD_ASSERT(of_parent.child_count > 0);
    --of_parent.child_count;
    if (of_parent.first_child == slot) {
        of_parent.first_child = node.next_sibling;
    } else {
        store_.at(node.previous_sibling).next_sibling = node.next_sibling;
    }
    // The first child's previous_sibling is the last child.
    const Slot next = node.next_sibling != kNoSlot ? node.next_sibling : of_parent.first_child;
    if (next != kNoSlot) store_.at(next).previous_sibling = node.previous_sibling;
}

void Tree::count(Slot slot, std::string_view path) {
    const Node& node = at(slot);
    bytes_ += path.size() + node.data.size();
    memory_bytes_ += memory_bytes_of(node);
    if (is_container(node)) containers_.emplace(node.id, slot);
    add_deadline(slot);
    if (const auto key = ephemeral_key(node)) ephemerals_.add(*key, slot, path);
}

void Tree::uncount(const Node& node, std::string_view path) {
    ZABD_ASSERT(bytes_ >= path.size() + node.data.size());
    bytes_ -= path.size() + node.data.size();
    memory_bytes_ -= memory_bytes_of(node);
    if (is_container(node)) containers_.erase(node.id);
    remove_deadline(node);
    if (const auto key = ephemeral_key(node)) ephemerals_.remove(*key, path);
}

void Tree::add_deadline(Slot slot) {
    if (const auto key = deadline_key(at(slot))) ttl_deadlines_.emplace(*key, slot);
}

void Tree::remove_deadline(const Node& node) {
    if (const auto key = deadline_key(node)) ttl_deadlines_.erase(*key);
}

template <class Change>
void Tree::update(Node& node, std::string_view path, Change change) {
    auto& details = details_of(node, path);
    const auto before = details;
    change(details);
    set_digest(details, changed_digest(before, details, path));
}

// --- Recovery --------------------------------------------------------------------------------------------------------

void Tree::expect_restored(std::size_t nodes) {
    store_.reserve(nodes);
    restoring_.ids.reserve(nodes);
}

bool Tree::restore(const NodeRecord& record, Bytes data) {
    if (record.id < next_id_ || record.id == kLastId) return false;
    const bool root = record.id == NodeId::kRoot;
    auto& path = restoring_.path;
    if (root) {
        path = kRootPath;
        if (record.parent != NodeId::kNone || !record.name.empty()) return false;
    } else {
        if (record.name.empty() || record.name.find('/') != std::string::npos) return false;
        if (!find_restored_parent(record.parent)) return false;
        path.resize(restoring_.parent_path_size);
        path += '/';
        path += record.name;
    }
    const HashedPath hashed(path);
    store_.prefetch(hashed);
    const Slot slot = add(hashed, root ? kNoSlot : restoring_.parent,
                          {.id = record.id,
                           .czxid = record.czxid,
                           .acl = record.acl,
                           .details{.mzxid = record.mzxid,
                                    .pzxid = record.pzxid,
                                    .ctime_ms = record.ctime_ms,
                                    .mtime_ms = record.mtime_ms,
                                    .owner = record.owner,
                                    .version = record.version,
                                    .aversion = record.aversion,
                                    .creations = record.creations},
                           .data = std::move(data)});
    if (slot == kNoSlot) return false;
    ZABD_ASSERT(slot == restoring_.ids.size());
    restoring_.ids.push_back(record.id);
    return true;
}

/// Sets restoring_.parent and its path.
bool Tree::find_restored_parent(NodeId id) {
    const auto& ids = restoring_.ids;
    if (restoring_.parent != kNoSlot && ids[restoring_.parent] == id) return true;
    // Ids ascend from 1, so a node's slot is below its id.
    const auto end =
        ids.begin() + static_cast<std::ptrdiff_t>(std::min<std::uint64_t>(ids.size(), std::to_underlying(id)));
    const auto found = end != ids.begin() && end[-1] == id ? end - 1 : std::lower_bound(ids.begin(), end, id);
    if (found == end || *found != id) return false;
    restoring_.parent = static_cast<Slot>(found - ids.begin());
    write_path(at(restoring_.parent), restoring_.path);
    restoring_.parent_path_size = restoring_.path.size();
    return kind_of(at(restoring_.parent).owner()) != Kind::kEphemeral;
}

void Tree::restore_next_id(NodeId next) {
    next_id_ = std::max(next_id_, next);
    restoring_ = {};
}

// --- Checking --------------------------------------------------------------------------------------------------------

void Tree::check_invariants() const {
    std::uint64_t digest = 0;
    std::uint64_t bytes = 0;
    std::uint64_t memory_bytes = 0;
    std::size_t nodes = 0;
    std::size_t ephemerals = 0;
    EphemeralUsages usages;
    std::size_t containers = 0;
    std::size_t deadlines = 0;
    const Node* root = find(kRootPath);
    ZABD_ASSERT(root);
    for_each_in_subtree(*root, [&](const Node& node) {
        const auto path = path_of(node);
        ZABD_ASSERT(find(path) == &node);
        ZABD_ASSERT(node.id < next_id_);
        ZABD_ASSERT(digest_of(node, path) == compute_digest(node, path));
        check_children(node);
        if (const auto key = ephemeral_key(node)) {
            ++ephemerals;
            ZABD_ASSERT(node.first_child() == kNoSlot);
            ZABD_ASSERT(&at(ephemerals_.slots().at(*key)) == &node);
            usages.add(key->first, {1, std::ssize(path)});
        }
        if (is_container(node)) {
            ++containers;
            ZABD_ASSERT(&at(containers_.at(node.id)) == &node);
        }
        if (const auto key = deadline_key(node)) {
            ++deadlines;
            ZABD_ASSERT(&at(ttl_deadlines_.at(*key)) == &node);
        }
        ++nodes;
        digest += digest_of(node, path);
        bytes += path.size() + node.data.size();
        memory_bytes += memory_bytes_of(node);
    });
    ZABD_ASSERT(nodes == store_.size());
    ZABD_ASSERT(ephemerals == ephemeral_count());
    ZABD_ASSERT(usages.sessions() == ephemerals_.usages().sessions());
    for_each_ephemeral_owner([&](SessionId owner) { ZABD_ASSERT(usages.of(owner) == ephemerals_.usages().of(owner)); });
    ZABD_ASSERT(memory_bytes == memory_bytes_);
    ZABD_ASSERT(containers == containers_.size());
    ZABD_ASSERT(deadlines == ttl_deadlines_.size());
    ZABD_ASSERT(digest == digest_);
    ZABD_ASSERT(bytes == bytes_);
}

void Tree::check_children(const Node& parent) const {
    std::uint32_t count = 0;
    std::size_t descendants = 0;
    const Node* previous = nullptr;
    for_each_child(parent, [&](const Node& child) {
        ++count;
        descendants += 1 + descendant_count(child);
        ZABD_ASSERT(&at(child.parent) == &parent);
        ZABD_ASSERT(child.id > (previous ? previous->id : parent.id));
        ZABD_ASSERT(!previous || &at(child.previous_sibling) == previous);
        previous = &child;
    });
    ZABD_ASSERT(count == parent.child_count());
    ZABD_ASSERT(descendants == descendant_count(parent));
    ZABD_ASSERT(!previous || &at(at(parent.first_child()).previous_sibling) == previous);
}

}  // namespace zabd::znode
