#include "admin/waiting/node_watches.hpp"

#include "znode/path.hpp"

#include <boost/asio/post.hpp>

#include <algorithm>
#include <set>
#include <string_view>
#include <tuple>
#include <utility>

namespace zabd::admin {
namespace {

/// The keys point into `batch`.
std::map<std::string_view, NodeEvents> by_watched_path(const NodeEvents& batch) {
    using enum core::NodeEvent::Type;
    std::map<std::string_view, NodeEvents> found;
    std::set<std::tuple<std::string_view, core::NodeEvent::Type, bool, const void*, const void*>> seen;
    for (const auto& event : batch.list) {
        auto& events = found[event->of_child ? znode::parent_path(event->path) : std::string_view(event->path)];
        if (events.missed) continue;
        const bool coalesces = event->type != kCreated && event->type != kDeleted;
        if (coalesces &&
            !seen.emplace(event->path, event->type, event->of_child, event->acl.get(), event->parent_acl.get()).second)
            continue;
        events.add(event);
        if (events.list.size() > NodeWatches::kNodeEventsMax) events = {.missed = true};
    }
    return found;
}

}  // namespace

void NodeEvents::add(std::shared_ptr<const core::NodeEvent> event) {
    bytes += 2 * sizeof *event + event->path.size();
    list.push_back(std::move(event));
}

NodeWatches::Subscription NodeWatches::subscribe(const std::string& path, core::WatchScope scope, Listener listener) {
    const auto watch = watches_.try_emplace(path).first;
    auto& listeners = scope == core::WatchScope::kNode ? watch->second.of_node : watch->second.with_children;
    const auto place = listeners.insert(listeners.end(), std::move(listener));
    update(watch);
    return {this, [self = shared_from_this(), watch, &listeners, place](const void*) {
                listeners.erase(place);
                self->update(watch);
            }};
}

void NodeWatches::update(Watches::iterator watch) {
    using enum core::WatchScope;
    auto& [of_node, with_children, told] = watch->second;
    const auto scope = !with_children.empty() ? kNodeAndChildren : !of_node.empty() ? kNode : kNone;
    if (std::exchange(told, scope) == scope) return;
    queries_.ask(
        [path = watch->first, scope](server::CommandContext& context) { context.set_shared_watch({path, scope}); });
    if (scope == kNone) watches_.erase(watch);
}

void NodeWatches::receive(core::SharedWatchFired fired) {
    const std::lock_guard lock(mutex_);
    if (batch_.missed) return;
    if (batch_.list.empty()) boost::asio::post(executor_, [self = shared_from_this()] { self->deliver(); });
    batch_.missed = !fired.event || batch_.bytes >= kBatchBytesMax;
    if (!batch_.missed) batch_.add(std::move(fired.event));
}

void NodeWatches::deliver() {
    std::unique_lock lock(mutex_);
    const auto batch = std::exchange(batch_, {});
    lock.unlock();
    if (batch.missed) {
        const auto missed = std::make_shared<const NodeEvents>(NodeEvents{.missed = true});
        for (const auto& [path, watch] : watches_) watch.notify(missed);
        return;
    }
    for (auto& [path, events] : by_watched_path(batch))
        if (const auto watch = watches_.find(path); watch != watches_.end())
            watch->second.notify(std::make_shared<const NodeEvents>(std::move(events)));
}

void NodeWatches::Watch::notify(const std::shared_ptr<const NodeEvents>& events) const {
    for (const auto& listener : with_children) listener(events);
    if (!events->missed && std::ranges::all_of(events->list, &core::NodeEvent::of_child)) return;
    for (const auto& listener : of_node) listener(events);
}

}  // namespace zabd::admin
