// Passes the events of the core's shared watches (core/clients/shared_watches.hpp) to the requests that wait for them.
//
// Order     Subscribe, and then read the node with a query: every later change is reported. Earlier ones may be too.
// Bounds    A node has one watch, however many subscribe. Events come from the core thread in batches, in which
//           repeats coalesce. Beyond kBatchBytesMax, or kNodeEventsMax for one watch, they are reported as missed.
// Threads   receive() is for the core thread, everything else for the admin thread.
#pragma once

#include "core/clients/node_event.hpp"
#include "server/feed/queries.hpp"

#include <boost/asio/any_io_executor.hpp>

#include <cstddef>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

namespace zabd::admin {

/// Successive events of one watch. All its subscribers get the same object.
struct NodeEvents {
    std::vector<std::shared_ptr<const core::NodeEvent>> list{};
    std::size_t bytes = 0;  // of memory, roughly
    bool missed = false;    // anything may have changed

    void add(std::shared_ptr<const core::NodeEvent> event);
};

class NodeWatches : public std::enable_shared_from_this<NodeWatches> {
public:
    static constexpr std::size_t kBatchBytesMax = 2 << 20;
    static constexpr std::size_t kNodeEventsMax = 1000;

    /// Must not add or end a subscription.
    using Listener = std::function<void(const std::shared_ptr<const NodeEvents>&)>;
    /// Ends when it is destroyed.
    using Subscription = std::shared_ptr<const void>;

    /// `queries` must outlive the subscriptions.
    NodeWatches(boost::asio::any_io_executor executor, server::Queries& queries)
        : executor_(std::move(executor)), queries_(queries) {}

    [[nodiscard]] Subscription subscribe(const std::string& path, core::WatchScope scope, Listener listener);
    void receive(core::SharedWatchFired fired);

private:
    struct Watch {
        std::list<Listener> of_node;
        std::list<Listener> with_children;
        core::WatchScope scope = core::WatchScope::kNone;  // as the core was told

        void notify(const std::shared_ptr<const NodeEvents>& events) const;
    };
    using Watches = std::map<std::string, Watch, std::less<>>;

    void update(Watches::iterator watch);
    void deliver();

    boost::asio::any_io_executor executor_;
    server::Queries& queries_;
    Watches watches_;
    std::mutex mutex_;
    NodeEvents batch_;  // of all watches; guarded by mutex_
};

}  // namespace zabd::admin
