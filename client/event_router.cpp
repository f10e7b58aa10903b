#include "client/event_router.hpp"

#include "base/assert.hpp"
#include "client/error.hpp"

#include <algorithm>
#include <cstddef>
#include <iterator>

namespace zabd::client {
namespace {

constexpr std::size_t kRearmingBytesMax = 128 << 10;  // of paths in one setWatches, as in ZooKeeper's Java client

}  // namespace

EventRouter::Removals EventRouter::drop(EventSink& sink) {
    if (const auto place = places_.extract(&sink)) sinks_.erase(place.mapped());
    if (const auto id = feed_ids_.extract(&sink)) feeds_.erase(id.mapped());
    return watches_.drop(sink);
}

void EventRouter::arm_feed(const Arming& arming, std::int64_t id) {
    const auto sink = arming.sink.lock();
    if (listens(sink.get()) && feed_ids_.emplace(sink.get(), id).second) feeds_[id] = sink.get();
}

void EventRouter::send_to_feeds(const Event& event) const {
    std::vector<EventSink*> sinks;
    std::ranges::copy_if(sinks_, std::back_inserter(sinks), [&](auto* sink) { return feed_ids_.contains(sink); });
    send(sinks, event);
}

void EventRouter::send_batch(std::string_view batch) const {
    const auto found = feeds_.find(wire::Decoder(batch).get_long());
    if (found != feeds_.end()) found->second->on_event({.type = kFeedBatch, .batch = std::string(batch)});
}

EventRouter::Removals EventRouter::arm(const Arming& arming, std::error_code error) {
    auto kind = arming.kind;
    if (kind == WatchKind::kExists && !error) kind = WatchKind::kData;
    const bool armed = !error || (kind == WatchKind::kExists && error == Errc::kNoNode);
    if (!armed) return {};
    if (const auto sink = arming.sink.lock(); listens(sink.get())) {
        watches_.add(kind, arming.path, *sink);
    } else if (!watches_.watches(arming.path)) {  // the Watch was closed before the reply
        return {{arming.path, WatcherType::kAny}};
    }
    return {};
}

std::vector<std::string> EventRouter::rearming(Zxid seen, Xid xid) const {
    return watches_.rearming(seen, xid, kRearmingBytesMax);
}

void EventRouter::send_state(State state) {
    send({sinks_.begin(), sinks_.end()}, {.type = EventType::kState, .state = state});
}

void EventRouter::send_event(EventType type, std::string_view path, Zxid zxid) {
    ZABD_ASSERT(type != EventType::kState);
    const auto sinks = watches_.fire(type, path);
    send(sinks, {.type = type,
                 .path = std::string(watches_.within_chroot(path)),
                 .zxid = zxid == kZxidUnknown ? Zxid() : zxid});
}

/// `sinks` must be a copy, because a sink may drop others when it gets the event.
void EventRouter::send(const std::vector<EventSink*>& sinks, const Event& event) const {
    for (auto* sink : sinks) {
        if (listens(sink)) sink->on_event(event);
    }
}

}  // namespace zabd::client
