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
inline constexpr std::chrono::milliseconds kWaitStep{100};

class WaitingRoom {
public:
    /// Taken as long as it is kept. It may outlive the room.
    using Seat = std::shared_ptr<const std::size_t>;

    explicit WaitingRoom(std::size_t seats) : seats_(std::make_shared<const std::size_t>(seats)) {}

    /// Null: the room is full.
    [[nodiscard]] Seat enter() const {
        return static_cast<std::size_t>(seats_.use_count()) <= *seats_ ? seats_ : nullptr;
    }
    [[nodiscard]] http::Response full_reply() const {
        return error_reply(503, "TooManyWaiting",
                           std::to_string(*seats_) + " such requests wait at this server already: try another member");
    }

private:
    Seat seats_;  // their number; each copy is a seat that is taken
};

}  // namespace zabd::admin
