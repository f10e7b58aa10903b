// Limits the requests that wait, so that they leave connections for renewals and health checks.
//
// Threads   Used on the admin thread only.
#pragma once

#include "admin/reply.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

namespace zabd::admin {

/// Of the member or parameter wait_ms. By default nginx gives up on an answer after 60 s.
inline constexpr std::int64_t kWaitMsDefault = 55'000;
inline constexpr std::int64_t kWaitMsMax = 3'600'000;
/// How often a request that waits looks whether its caller is still there.
inline constexpr std::chrono::milliseconds kPollInterval{100};

class LongPollLimiter {
public:
    /// Taken as long as it is kept. It may outlive the room.
    using Permit = std::shared_ptr<const std::size_t>;

    explicit LongPollLimiter(std::size_t permits) : permits_(std::make_shared<const std::size_t>(permits)) {}

    /// Null: the room is full.
    [[nodiscard]] Permit try_acquire() const {
        return static_cast<std::size_t>(permits_.use_count()) <= *permits_ ? permits_ : nullptr;
    }
    [[nodiscard]] http::Response full_reply() const {
        return error_reply(
            503, "TooManyWaiting",
            std::to_string(*permits_) + " such requests wait at this server already: try another member");
    }

private:
    Permit permits_;  // their number; each copy is a seat that is taken
};

}  // namespace zabd::admin
