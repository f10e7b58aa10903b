#include "znode/tree.hpp"

#include "base/assert.hpp"
#include "znode/digest.hpp"
#include "znode/disposable.hpp"
#include "znode/owner.hpp"
#include "znode/path.hpp"
#include "znode/sequence_counter.hpp"

#include <algorithm>
#include <utility>

namespace zabd::znode {

namespace {

std::uint32_t digest_of(const Node& node, std::string_view path) {
    return node.plain() ? compute_digest(node, path) : node.details().digest;
}

constexpr NodeId kLastId{~std::uint64_t{0}};

NodeId after(NodeId id) { return static_cast<NodeId>(static_cast<std::uint64_t>(id) + 1); }

}  // namespace

wire::Stat stat_of(Zxid czxid, const NodeDetails& details, std::size_t data_bytes) {
    const auto cversion = 2 * static_cast<std::uint32_t>(details.creations) - details.child_count;  // wraps, as in Java
    return {
        .czxid = czxid,
        .mzxid = details.mzxid,
        .ctime = details.ctime_ms,
        .mtime = details.mtime_ms,
        .version = details.version,
        .cversion = static_cast<std::int32_t>(cversion),
        .aversion = details.aversion,
        .ephemeral_owner = visible_owner(details.owner),
        .data_length = static_cast<std::int32_t>(data_bytes),
        .num_children = static_cast<std::int32_t>(details.child_count),
        .pzxid = details.pzxid,
    };
}

wire::Stat stat_of(const Node& node) { return stat_of(node.czxid, node.details(), node.data.size()); }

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

/// Where a node exists, so do all above it, which allows a binary search.
std::string_view Tree::existing_ancestor(std::string_view path) const {
    ZABD_ASSERT(path.starts_with('/'));
    if (const auto parent = path.substr(0, path.rfind('/')); find(parent)) return parent;
    std::size_t found = 0;  // at a slash. No slash after `last` ends the path of a node
    for (auto last = path.size() - 1; found < last;) {
        const auto middle = found + (last - found + 1) / 2;
        const auto slash = path.substr(0, last + 1).find('/', middle);
        if (slash != std::string_view::npos && find(path.substr(0, slash))) {
            found = slash;
        } else {
            last = middle - 1;
        }
    }
    return path.substr(0, found);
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

NodeSums Tree::sums_at(std::string_view path) const {
    const auto* node = find(path);
    if (!node) return {};
    auto sums = store_.sums_below(*node);
    return sums += NodeSums::of(*node);
}

std::vector<std::string> Tree::ephemerals_of(SessionId session, std::size_t max, std::size_t bytes_max) const {
    std::vector<std::string> paths;
    const auto& slots = ephemerals().slots();
    auto entry = slots.lower_bound({session, NodeId::kNone});
    for (; entry != slots.end() && entry->first.first == session && paths.size() < max; ++entry) {
        paths.push_back(path_of(at(entry->second)));
        if (paths.back().size() >= bytes_max) break;
        bytes_max -= paths.back().size();
    }
    return paths;
}

std::size_t Tree::ephemeral_count_of(SessionId session) const {
    return static_cast<std::size_t>(ephemerals().usages().of(session).count);
}

void Tree::for_each_ephemeral_owner(const std::function<void(SessionId)>& visit) const {
    const auto& slots = ephemerals().slots();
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
    const auto above = parent_path(creation.path);
    const Slot parent_slot = slot_of(above);
    ZABD_ASSERT(parent_slot != kNoSlot);
    Node& parent = store_.at(parent_slot);
    ZABD_ASSERT(kind_of(parent.owner()) != Kind::kEphemeral);
    const auto before = parent.creations(), proposed = creation.parent_creations;
    ZABD_ASSERT(creation.parent_may_be_newer || sequence_exhausted(before) || sequence_exhausted(proposed) ||
                proposed == before + 1);
    if (const auto creations = applied_creations(before, proposed, creation.may_wrap); creations != before) {
        update(parent, above, [&](NodeDetails& details) {
            details.creations = creations;
            details.pzxid = creation.zxid;
        });
        inventory_.note_creations(parent, parent_slot, before);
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
    inventory_.remove(node, path);
    store_.unlink(slot, details_of(parent, above));
    inventory_.add_deadline(parent, node.parent);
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
    const bool has_ttl = kind_of(details.owner) == Kind::kTtl;
    const bool may_change_mark =
        is_disposable(node) ||
        (change.zxid == node.czxid && change.version == wire::kDisposableVersion);  // of a disposable node
    if (may_change_mark) inventory_.remove(node, change.path);
    if (has_ttl && !may_change_mark) inventory_.remove_deadline(node);
    details.version = change.version;
    details.mzxid = change.zxid;
    details.mtime_ms = change.time_ms;
    const auto bytes_before = node.data.size();
    node.data.assign(change.data);
    if (may_change_mark) {
        inventory_.add(node, slot, change.path);
    } else {
        if (has_ttl) inventory_.add_deadline(node, slot);
        inventory_.note_data(node, bytes_before);
    }
    store_.note_data(node, bytes_before);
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
        inventory_.note_details();
    }
    return *node.details_;
}

void Tree::set_digest(NodeDetails& details, std::uint32_t digest) {
    digest_ -= std::exchange(details.digest, digest);
    digest_ += digest;
}

Slot Tree::add(const HashedPath& path, Slot parent, NewNode&& values) {
    ZABD_ASSERT(values.id >= next_id_);
    // First the digest, while the CPU fetches what store_.prefetch() has asked for.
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
        if (at(parent).child_count() == 0) inventory_.remove_deadline(at(parent));
        store_.link(slot, details_of(store_.at(parent), parent_path(path.path)));
    }

    digest_ += values.details.digest;
    inventory_.add(node, slot, path.path);
    return slot;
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
    restored_.reserve(nodes);
}

bool Tree::restore(const NodeRecord& record, Bytes data) {
    if (record.id < next_id_ || record.id == kLastId) return false;
    const auto place = restored_.place_of(record, store_);
    if (!place) return false;
    const HashedPath hashed(place->path);
    store_.prefetch(hashed);
    const Slot slot = add(hashed, place->parent,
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
    restored_.add(record.id, slot);
    return true;
}

void Tree::restore_next_id(NodeId next) {
    next_id_ = std::max(next_id_, next);
    restored_ = {};
}

// --- Checking --------------------------------------------------------------------------------------------------------

void Tree::check_invariants() const {
    std::uint64_t digest = 0;
    std::size_t nodes = 0;
    Inventory recomputed;
    const Node* root = find(kRootPath);
    ZABD_ASSERT(root);
    ZABD_ASSERT(root == &at(kRootSlot));
    for_each_in_subtree(*root, [&](const Node& node) {
        const auto path = path_of(node);
        const Slot slot = slot_of(path);
        ZABD_ASSERT(slot != kNoSlot && &at(slot) == &node);
        ZABD_ASSERT(node.id < next_id_);
        ZABD_ASSERT(digest_of(node, path) == compute_digest(node, path));
        ZABD_ASSERT(kind_of(node.owner()) != Kind::kEphemeral || node.first_child() == kNoSlot);
        store_.check_children(node);
        recomputed.add(node, slot, path);
        ++nodes;
        digest += digest_of(node, path);
    });
    ZABD_ASSERT(nodes == store_.size());
    ZABD_ASSERT(digest == digest_);
    inventory_.check_against(recomputed);
}

}  // namespace zabd::znode
