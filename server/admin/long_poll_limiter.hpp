// Limits concurrent long polls, so that connections remain for session renewals and health checks.
//
// Threads   Used on the admin thread only.
#pragma once

#include "server/admin/reply.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

namespace zabd::admin {

/// Default and maximum of wait_ms. The default is below nginx's default read timeout of 60 s.
inline constexpr std::int64_t kWaitMsDefault = 55'000;
inline constexpr std::int64_t kWaitMsMax = 3'600'000;
/// How often a long poll checks whether its caller has disconnected.
inline constexpr std::chrono::milliseconds kPollInterval{100};

class LongPollLimiter {
public:
    /// Released when it is destroyed. It may outlive the limiter.
    using Permit = std::shared_ptr<const std::size_t>;

    explicit LongPollLimiter(std::size_t permits) : permits_(std::make_shared<const std::size_t>(permits)) {}

    /// Null: the limit is reached.
    [[nodiscard]] Permit try_acquire() const {
        return static_cast<std::size_t>(permits_.use_count()) <= *permits_ ? permits_ : nullptr;
    }
    [[nodiscard]] http::Response full_reply() const {
        return error_reply(503, "TooManyWaiting",
                           std::to_string(*permits_) +
                               " long polls of this kind are already waiting at this server: try another member");
    }

private:
    Permit permits_;  // points to the limit; each copy is a permit in use
};

}  // namespace zabd::admin
