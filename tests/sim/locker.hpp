// A client's use of one lock: it creates an ephemeral node, writes to it while it holds it, and deletes it. After a lost
// connection it looks whose node it is, as lock recipes do.
#pragma once

#include "tests/sim/workload.hpp"

#include <optional>
#include <string_view>

namespace zabd::sim {

class Locker {
public:
    static constexpr std::string_view kPath = "/lock";

    /// Whether this answer to one of its requests says that the session holds the lock.
    [[nodiscard]] static bool shows_own(SessionId session, wire::OpCode op, wire::ErrorCode error,
                                        std::string_view body);

    /// nullopt: the last request is not answered yet.
    [[nodiscard]] std::optional<ClientRequest> next(Random& random);
    void on_reply(SessionId session, wire::OpCode op, wire::ErrorCode error, std::string_view body);
    void on_connection_lost() { state_ = State::kUnsure; }

private:
    enum class State : std::uint8_t { kWithout, kHolds, kAsking, kUnsure } state_ = State::kWithout;
};

}  // namespace zabd::sim
