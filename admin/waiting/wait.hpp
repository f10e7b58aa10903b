// One request's wait for whatever wakes its exchange: a feed (follower.hpp), or its turn at a lock.
//
// Use       While things are not as wanted, call next() and look again. A request that never waits takes no permit.
// Errors    If this member loses its quorum and does not soon join another, next() throws RequestFailed.
// Threads   Used on the admin thread only.
#pragma once

#include "admin/services.hpp"
#include "admin/waiting/wait_list.hpp"

#include <cstdint>
#include <string_view>

namespace zabd::admin {

/// Default and maximum of wait_ms. The default is below the usual timeouts of proxies: 60 s in nginx, and 50 s or 30 s
/// in the configurations that come with HAProxy.
inline constexpr std::int64_t kWaitMsDefault = 25'000;
inline constexpr std::int64_t kWaitMsMax = 3'600'000;

class Wait {
public:
    using Deadline = http::Exchange::Clock::time_point;
    enum class Outcome : std::uint8_t {
        kLookAgain,
        kOver,         // the deadline has passed, or the caller has disconnected
        kInterrupted,  // by a hot restart or a shutdown
        kRefused,      // too many requests wait
    };

    /// The references must outlive the object.
    Wait(Services& services, const http::Request& request, http::Capacity::Use use)
        : services_(services), request_(request), use_(use) {}

    /// Takes the permit, unless it has it. False: too many requests wait.
    [[nodiscard]] bool admit();
    /// The answer if it is not admitted.
    [[nodiscard]] http::Response refusal() const;
    [[nodiscard]] boost::asio::awaitable<Outcome> next(Deadline deadline);
    /// Whether next() would return kOver or kInterrupted.
    [[nodiscard]] bool is_over(Deadline deadline) const;

private:
    Services& services_;
    const http::Request& request_;
    http::Capacity::Use use_;
    http::Permit permit_;
    WaitList::Entry role_entry_;
};

[[nodiscard]] http::Response too_many_waiting_reply(const http::Capacity& capacity,
                                                    std::string_view code = "TooManyWaiting");

}  // namespace zabd::admin
