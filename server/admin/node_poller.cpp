#include "server/admin/node_poller.hpp"

#include <algorithm>

namespace zabd::admin {

using Type = NodeEvent::Type;

std::string_view name_of(Type type) {
    switch (type) {
        case Type::kCreated: return "created";
        case Type::kDeleted: return "deleted";
        case Type::kChanged: break;
        case Type::kChildren: return "children";
    }
    return "changed";
}

void NodePoller::update(const core::NodeAnswer& answer, std::vector<NodeEvent>& events) {
    if (answer.error == core::kTreeEvicted) return;
    const bool exists = answer.error == wire::ErrorCode::kOk || answer.error == wire::ErrorCode::kNoAuth;
    const auto& stat = answer.node.stat;
    const auto add_event = [&](Type type) { events.push_back({path_, type}); };
    if (seen_before_) {
        const bool another = exists && exists_ && stat.czxid != stat_.czxid;
        if (exists_ && (!exists || another)) add_event(Type::kDeleted);
        if (exists && (!exists_ || another)) add_event(Type::kCreated);
        if (exists && exists_ && !another) {
            if (stat.mzxid != stat_.mzxid || stat.aversion != stat_.aversion) add_event(Type::kChanged);
            if (stat.pzxid != stat_.pzxid) add_event(Type::kChildren);
        }
    }
    seen_before_ = true;
    exists_ = exists;
    stat_ = exists ? stat : wire::Stat{};
}

void NodePoller::begin_sweep(Zxid applied) {
    if (sweeping_ || (sweep_ != 0 && applied == applied_)) return;
    if (sweep_++ == 0) since_ = applied;
    if (names_ == Names::kNone) names_ = Names::kCollecting;
    applied_ = applied;
    cursor_.clear();
    sweeping_ = true;
}

core::WalkQuery NodePoller::query(std::size_t nodes_max) const {
    return {.below = path_, .cursor = cursor_, .nodes_max = nodes_max};
}

void NodePoller::update(const core::WalkAnswer& slice, std::vector<NodeEvent>& events) {
    if (slice.error == wire::ErrorCode::kBadArguments) {  // the tree was replaced by a snapshot: start again
        cursor_.clear();
        return;
    }
    if (slice.error != wire::ErrorCode::kOk) {
        forget_children(slice.error == wire::ErrorCode::kNoNode, events);
        return end_sweep(events);
    }
    for (const auto& child : slice.nodes) update_child(child, events);
    cursor_ = slice.next;
    if (cursor_.empty()) end_sweep(events);
}

void NodePoller::update_child(const core::NodeView& child, std::vector<NodeEvent>& events) {
    const auto add_event = [&](Type type) { events.push_back({child.path, type}); };
    const auto& stat = child.stat;
    const auto known = children_.find(child.path);
    if (known != children_.end()) {
        auto& before = known->second;
        if (stat.czxid != before.czxid) {
            add_event(Type::kDeleted);
            add_event(Type::kCreated);
        } else {
            if (stat.mzxid != before.mzxid) add_event(Type::kChanged);
            if (stat.pzxid != before.pzxid) add_event(Type::kChildren);
        }
        before = {stat.czxid, stat.mzxid, stat.pzxid, sweep_};
        return;
    }
    if (stat.czxid > since_) {
        add_event(Type::kCreated);
    } else if (names_ != Names::kKnown) {
        if (stat.mzxid > since_) add_event(Type::kChanged);
        if (stat.pzxid > since_) add_event(Type::kChildren);
    }
    if (names_ == Names::kNone) return;
    constexpr std::size_t kChildBytes = 96;
    path_bytes_max_ = std::max(children_.empty() ? 0 : path_bytes_max_, child.path.size());
    children_.emplace(child.path, Child{stat.czxid, stat.mzxid, stat.pzxid, sweep_});
    if (children_.size() <= std::min(names_max_, bytes_max_ / (kChildBytes + path_bytes_max_))) return;
    children_.clear();
    names_ = Names::kNone;
}

void NodePoller::end_sweep(std::vector<NodeEvent>& events) {
    const bool report = names_ == Names::kKnown;
    std::erase_if(children_, [&](const auto& entry) {
        const bool gone = entry.second.sweep != sweep_;
        if (gone && report) events.push_back({entry.first, Type::kDeleted});
        return gone;
    });
    if (names_ == Names::kCollecting) names_ = Names::kKnown;
    since_ = applied_;
    sweeping_ = false;
}

void NodePoller::forget_children(bool report, std::vector<NodeEvent>& events) {
    if (report && names_ == Names::kKnown)
        for (const auto& [path, child] : children_) events.push_back({path, Type::kDeleted});
    children_.clear();
}

}  // namespace zabd::admin
