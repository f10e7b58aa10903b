// Passes events to the sinks that listen: changes of the state to all of them, events of a node to those that watch it.
//
// Effects   calls EventSink::on_event(). A sink may add and drop sinks from there. A dropped sink gets nothing more.
//
// - Sinks are not owned. Only a sink that listens has watches here, so a sink may be destroyed after drop().
// - The router sends nothing. It returns the watches that the server should remove.
#pragma once

#include "base/ids.hpp"
#include "client/request_maker.hpp"
#include "client/types.hpp"
#include "client/watch_registry.hpp"

#include <list>
#include <memory>
#include <string>
#include <string_view>
#include <system_error>
#include <unordered_map>
#include <utility>
#include <vector>

namespace zabd::client {

/// A watch that a request asks the server to set.
struct Arming {
    WatchKind kind;
    std::string path;  // includes the chroot
    std::weak_ptr<EventSink> sink;
};

class EventRouter {
public:
    using Removals = std::vector<WatchRegistry::Removal>;

    explicit EventRouter(std::string chroot) : watches_(std::move(chroot)) {}

    void add(EventSink& sink) { places_.emplace(&sink, sinks_.insert(sinks_.end(), &sink)); }
    /// Returns the watches that only this sink used.
    [[nodiscard]] Removals drop(EventSink& sink);
    [[nodiscard]] bool listens(const EventSink* sink) const { return places_.contains(sink); }

    /// The request has got a reply with this error. Returns the watch if the server has set it and no sink needs it.
    [[nodiscard]] Removals arm(const Arming& arming, std::error_code error);
    /// The server has accepted a feed of this id. A sink has one at most.
    void arm_feed(const Arming& arming, std::int64_t id);
    /// The server has removed these watches.
    void forget(std::string_view path, WatcherType type) { watches_.forget(path, type); }
    /// The session has expired.
    void forget_one_shots() { watches_.forget_one_shots(); }
    /// The frames that set all watches again on a new connection, and bring the events after `seen`.
    [[nodiscard]] std::vector<std::string> rearming(Zxid seen, Xid xid) const;

    void send_state(State state);
    /// `path` includes the chroot.
    void send_event(EventType type, std::string_view path, Zxid zxid);
    /// `batch` begins with the id of its feed.
    void send_batch(std::string_view batch) const;
    void send_to_feeds(const Event& event) const;

private:
    void send(const std::vector<EventSink*>& sinks, const Event& event) const;

    WatchRegistry watches_;
    std::list<EventSink*> sinks_;  // in the order of add()
    std::unordered_map<const EventSink*, std::list<EventSink*>::iterator> places_;
    std::unordered_map<std::int64_t, EventSink*> feeds_;
    std::unordered_map<const EventSink*, std::int64_t> feed_ids_;
};

}  // namespace zabd::client
