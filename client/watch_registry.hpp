// The client's table of watches: which event queues (sinks) want events of which path.
//
// Effects   none. The registry neither owns nor calls sinks. Call drop() before a sink is destroyed.
// Source    ZooKeeper's client protocol defines which events each kind of watch gets, and which missed events
//           setWatches brings back.
#pragma once

#include "client/request_maker.hpp"
#include "client/types.hpp"

#include <array>
#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

namespace zabd::client {

/// A receiver of events.
class EventSink {
public:
    /// Called on the client's strand, while Protocol handles an input.
    virtual void on_event(const Event& event) = 0;

protected:
    ~EventSink() = default;
};

class WatchRegistry {
public:
    /// Paths in the registry include the chroot. Paths in events that the program gets do not.
    explicit WatchRegistry(std::string chroot) : chroot_(std::move(chroot)) {}

    void add(WatchKind kind, std::string_view path, EventSink& sink);
    /// The sinks that get this event, each once. Removes the one-shot watches that it triggered.
    [[nodiscard]] std::vector<EventSink*> fire(EventType type, std::string_view path);
    /// The path without the chroot.
    [[nodiscard]] std::string_view within_chroot(std::string_view path) const;
    /// Removes all one-shot watches, because the session that they belonged to has expired.
    void forget_one_shots();
    /// Removes the watches of all sinks on this path, because the server has removed them.
    void forget(std::string_view path, WatcherType type);

    /// A watch that the server can remove.
    struct Removal {
        std::string path;
        WatcherType type;
    };
    /// Removes the sink, and returns the watches that no sink needs any more. A one-shot watch is not returned while
    /// another kind of watch of the same path is in use: servers before 3.9 have only one watch per path and session,
    /// and would remove the one that is in use. The cost is one event that no sink gets.
    std::vector<Removal> drop(const EventSink& sink);

    /// Request frames (header and body, without length) that set all watches again on a new connection. The paths in
    /// one frame have at most `bytes_max` bytes in total, unless a single path is longer. All frames have the same
    /// `xid`. Lock watches end with their connection, and are left out.
    [[nodiscard]] std::vector<std::string> rearming(Zxid seen, Xid xid, std::size_t bytes_max) const;
    [[nodiscard]] bool watches(std::string_view path) const;
    [[nodiscard]] std::size_t size() const;

private:
    using Sinks = std::vector<EventSink*>;
    using Paths = std::map<std::string, Sinks, std::less<>>;  // ordered, so that frames do not depend on a hash
    static constexpr std::size_t kKinds = 6;                  // EventRouter keeps the feeds

    [[nodiscard]] Paths& of(WatchKind kind) { return paths_[static_cast<std::size_t>(kind)]; }

    void erase(WatchKind kind, Paths::iterator watch);

    std::string chroot_;
    std::array<Paths, kKinds> paths_;
    std::set<std::tuple<const EventSink*, WatchKind, std::string_view>> by_sink_;  // the views point into paths_
};

}  // namespace zabd::client
