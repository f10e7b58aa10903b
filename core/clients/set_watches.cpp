#include "core/clients/set_watches.hpp"

#include "base/assert.hpp"
#include "znode/acl_rules.hpp"
#include "znode/path_trie.hpp"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <unordered_map>
#include <unordered_set>
#include <utility>
#include <vector>

namespace zabd::core {
namespace {

using wire::ErrorCode;
using wire::EventType;
using wire::OpCode;
using znode::Node;
using znode::WatchKind;

std::optional<wire::SetWatches2Request> decode(OpCode op, std::string_view body) {
    if (op == OpCode::kSetWatches2) return wire::decoded<wire::SetWatches2Request>(body);
    // The older form is the newer one without its last two lists.
    auto older = wire::decoded<wire::SetWatchesRequest>(body);
    if (!older) return std::nullopt;
    return wire::SetWatches2Request{
        older->relative_zxid, std::move(older->data), std::move(older->exist), std::move(older->child), {}, {}};
}

/// Tells which events the persistent watches of one client cover.
class Coverage {
public:
    /// There is at least one path.
    Coverage(const std::vector<wire::Text>& exact, const std::vector<wire::Text>& recursive)
        : exact_(exact.begin(), exact.end()) {
        ZABD_ASSERT(!exact.empty() || !recursive.empty());
        prefix_ = exact.empty() ? recursive.front() : exact.front();
        for (const auto* paths : {&exact, &recursive})
            for (const std::string_view path : *paths)
                prefix_ = {prefix_.begin(), std::ranges::mismatch(prefix_, path).in1};
        for (const std::string_view path : recursive) recursive_.add(path);
    }

    /// Every covered path begins with this. Most events can be passed over for that alone.
    [[nodiscard]] std::string_view prefix() const { return prefix_; }
    [[nodiscard]] bool covers(EventType type, std::string_view path) const {
        if (exact_.contains(path)) return true;
        return type != EventType::kNodeChildrenChanged && recursive_.deepest_covering(path);
    }

private:
    std::unordered_set<std::string_view> exact_;
    znode::PathTrie recursive_;
    std::string_view prefix_;
};

/// One setWatches request.
class WatchRestorer {
public:
    WatchRestorer(const wire::SetWatches2Request& request, const ReadContext& context, const EmitEvent& emit)
        : request_(request), context_(context), tree_(context.state.tree), emit_(emit) {}

    void replay_persistent(const znode::EventReplayBuffer& buffer);
    void set_one_shot();
    void set_persistent() const;

private:
    void find_changed(const znode::EventReplayBuffer& buffer);
    void replay(const znode::EventReplayBuffer& buffer);
    void notify_from_state(std::string_view path, bool recursive);
    [[nodiscard]] bool may_have_changed(std::string_view path) const;
    void notify(Zxid zxid, EventType type, std::string_view path);
    /// Signed, as clients that have seen nothing may send -1.
    [[nodiscard]] bool unseen(Zxid changed) const {
        return static_cast<std::int64_t>(changed.value) > static_cast<std::int64_t>(request_.relative_zxid.value);
    }
    [[nodiscard]] bool may_read(const wire::AclList& acl) const {
        return !context_.core.options.prepare.check_acls || context_.permissions.allow(acl, wire::kRead);
    }

    void set_if_unchanged(const std::vector<wire::Text>& paths, WatchKind kind, EventType event,
                          Zxid (Node::*changed)() const);
    void watch(std::string_view path, WatchKind kind) const {
        context_.watches.table().add({.path = path, .connection = context_.client.id, .kind = kind});
    }

    const wire::SetWatches2Request& request_;
    const ReadContext& context_;
    const znode::Tree& tree_;
    const EmitEvent& emit_;

    // Persistent watches that may have missed something.
    std::vector<wire::Text> changed_;
    std::vector<wire::Text> changed_below_;
    /// The one-shot watches that persistent ones of the same client cover, and which of them have fired: the client
    /// gives an event to all its watches of the path, and then forgets the one-shot ones.
    struct Fired {
        bool data = false;
        bool child = false;
    };
    std::unordered_map<std::string_view, Fired> one_shots_;
};

// --- persistent watches ----------------------------------------------------------------------------------------------

void WatchRestorer::replay_persistent(const znode::EventReplayBuffer& buffer) {
    if (!buffer.enabled()) return;
    find_changed(buffer);
    if (changed_.empty() && changed_below_.empty()) return;
    for (const auto* paths : {&request_.data, &request_.exist, &request_.child})
        for (const auto path : *paths) one_shots_.try_emplace(path);
    // Earlier events may have the names of a tenant that has been removed.
    if (!unseen(buffer.complete_after()) && !unseen(context_.state.tenants.removed_at())) return replay(buffer);
    for (const auto path : changed_) notify_from_state(path, false);
    for (const auto path : changed_below_) notify_from_state(path, true);
}

void WatchRestorer::find_changed(const znode::EventReplayBuffer& buffer) {
    for (const auto path : request_.persistent)
        if (may_have_changed(path)) changed_.push_back(path);
    for (const auto path : request_.persistent_recursive) {
        const bool below = tree_.find(path) && unseen(buffer.last_changes().below(path));
        if (below || may_have_changed(path)) changed_below_.push_back(path);
    }
}

/// Whether the node itself, or the list of its children, may have changed. A node that is gone has left the zxid of its
/// deletion in its parent, or in the next node above that still exists.
bool WatchRestorer::may_have_changed(std::string_view path) const {
    if (const auto* node = tree_.find(path)) return unseen(node->mzxid()) || unseen(node->pzxid());
    if (!path.starts_with('/')) return false;
    const auto* ancestor = tree_.find(tree_.existing_ancestor(path));
    ZABD_ASSERT(ancestor);
    return unseen(ancestor->pzxid());
}

void WatchRestorer::replay(const znode::EventReplayBuffer& buffer) {
    const Coverage coverage(changed_, changed_below_);
    Zxid last;
    const auto passed = buffer.for_each_after(request_.relative_zxid, coverage.prefix(),
                                              [&](const znode::EventReplayBuffer::Past& past) {
                                                  ZABD_ASSERT(past.zxid >= last);
                                                  last = past.zxid;
                                                  if (coverage.covers(past.type, past.path) &&
                                                      (!past.acl || may_read(*past.acl)) && context_.admits(past.path))
                                                      notify(past.zxid, past.type, past.path);
                                              });
    context_.core.work.add(passed / 2);
}

void WatchRestorer::notify_from_state(std::string_view path, bool recursive) {
    const auto* node = tree_.find(path);
    if (!node) return notify(kZxidUnknown, EventType::kNodeDeleted, path);
    if (!may_read(context_.state.acls.list(node->acl))) return;
    if (recursive || unseen(node->mzxid())) notify(kZxidUnknown, EventType::kNodeDataChanged, path);
    if (!recursive && unseen(node->pzxid())) notify(kZxidUnknown, EventType::kNodeChildrenChanged, path);
}

void WatchRestorer::notify(Zxid zxid, EventType type, std::string_view path) {
    emit_(zxid, type, path);
    const auto found = one_shots_.find(path);
    if (found == one_shots_.end()) return;
    if (type != EventType::kNodeChildrenChanged) found->second.data = true;
    if (type == EventType::kNodeChildrenChanged || type == EventType::kNodeDeleted) found->second.child = true;
}

void WatchRestorer::set_persistent() const {
    for (const auto path : request_.persistent) watch(path, WatchKind::kPersistent);
    for (const auto path : request_.persistent_recursive) watch(path, WatchKind::kPersistentRecursive);
}

// --- one-shot watches ------------------------------------------------------------------------------------------------

void WatchRestorer::set_one_shot() {
    set_if_unchanged(request_.data, WatchKind::kData, EventType::kNodeDataChanged, &Node::mzxid);
    for (const auto path : request_.exist) {
        if (const auto fired = one_shots_.find(path); fired != one_shots_.end() && fired->second.data) continue;
        tree_.find(path) ? emit_(kZxidUnknown, EventType::kNodeCreated, path) : watch(path, WatchKind::kData);
    }
    set_if_unchanged(request_.child, WatchKind::kChild, EventType::kNodeChildrenChanged, &Node::pzxid);
}

void WatchRestorer::set_if_unchanged(const std::vector<wire::Text>& paths, WatchKind kind, EventType event,
                                     Zxid (Node::*changed)() const) {
    for (const auto path : paths) {
        const auto fired = one_shots_.find(path);
        if (fired != one_shots_.end() && (kind == WatchKind::kData ? fired->second.data : fired->second.child))
            continue;
        const auto* node = tree_.find(path);
        if (!node) {
            emit_(kZxidUnknown, EventType::kNodeDeleted, path);
        } else if (unseen((node->*changed)())) {
            emit_(kZxidUnknown, event, path);
        } else {
            watch(path, kind);
        }
    }
}

}  // namespace

ErrorCode set_watches(OpCode op, std::string_view body, const ReadContext& context,
                      const znode::EventReplayBuffer& buffer, const EmitEvent& emit) {
    ZABD_ASSERT(op == OpCode::kSetWatches || op == OpCode::kSetWatches2);
    auto request = decode(op, body);
    if (!request) return ErrorCode::kMarshallingError;
    for (auto* paths :
         {&request->data, &request->exist, &request->child, &request->persistent, &request->persistent_recursive})
        std::erase_if(*paths, [&](std::string_view path) { return !context.admits(path); });
    const auto wanted = request->data.size() + request->exist.size() + request->child.size() +
                        request->persistent.size() + request->persistent_recursive.size();
    if (!context.watches.may_set_again(context.client, wanted, context.out)) return ErrorCode::kSystemError;

    WatchRestorer restorer(*request, context, emit);
    restorer.replay_persistent(buffer);
    restorer.set_one_shot();
    restorer.set_persistent();
    return ErrorCode::kOk;
}

}  // namespace zabd::core
