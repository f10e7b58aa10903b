// One request's wait for a change of a node: a long poll, or a request for a lock, which names no node and
// wakes its exchange itself.
//
// Use       Look at the node with a query. While it is not as wanted, call next() and look again. A request that
//           never calls it takes no permit and sets no watch.
// Errors    If this member loses its quorum and does not soon join another, next() throws RequestFailed.
// Threads   Used on the admin thread only.
#pragma once

#include "admin/services.hpp"
#include "admin/waiting/node_watches.hpp"
#include "admin/waiting/wait_list.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

namespace zabd::admin {

/// Default and maximum of wait_ms. The default is below the usual timeouts of proxies: 60 s in nginx, and 50 s or 30 s
/// in the configurations that come with HAProxy.
inline constexpr std::int64_t kWaitMsDefault = 25'000;
inline constexpr std::int64_t kWaitMsMax = 3'600'000;

enum class WaitsFor : std::uint8_t { kData, kDataAndChildren };

class NodeWait {
public:
    enum class Outcome : std::uint8_t {
        kLookAgain,
        kOver,         // the deadline has passed, or the caller has disconnected
        kInterrupted,  // by a hot restart or a shutdown
        kRefused,      // too many requests wait
    };

    /// The references must outlive the object.
    NodeWait(Services& services, const http::Request& request, http::Capacity::Use use)
        : services_(services), request_(request), use_(use) {}

    /// Call it before the first next().
    void watch(std::string path, WaitsFor watched);
    [[nodiscard]] boost::asio::awaitable<Outcome> next(http::Exchange::Clock::time_point deadline);

private:
    void subscribe();

    Services& services_;
    const http::Request& request_;
    http::Capacity::Use use_;
    std::optional<std::string> path_;
    WaitsFor watched_ = WaitsFor::kData;
    bool subscribed_ = false;
    http::Permit permit_;
    WaitList::Entry role_entry_;
    NodeWatches::Subscription subscription_;
};

[[nodiscard]] http::Response too_many_waiting_reply(const http::Capacity& capacity,
                                                    std::string_view code = "TooManyWaiting");

}  // namespace zabd::admin
