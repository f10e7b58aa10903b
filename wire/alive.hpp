// The data of ALIVE, the heartbeat between a zabd leader and its learners, and its copy on the election port.
#pragma once

#include "base/ids.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::wire {

/// By this zxid, the session has ended or has lost an ephemeral to another session.
struct Revocation {
    SessionId session = SessionId::kNone;
    Zxid zxid{};
    static void fields(auto& self, auto&& visit) { visit(self.session, self.zxid); }
};

struct Alive {
    std::int64_t clock_ms = 0;  // the sender's
    bool echoes = false;
    std::int64_t echo_ms = 0;  // the receiver's
    bool disk_full = false;    // a learner's

    std::int64_t token = 0;                // names the sender's end of the quorum link
    std::int64_t number = 0;               // from 1 on each link
    std::int64_t last_report = 0;          // the number of the last earlier ALIVE that had `touches`
    Zxid committed{};                      // a leader's
    std::int32_t lag_ms = 0;               // a learner's recent lag
    bool partitioned = false;              // the leader does not hear a quorum
    std::optional<std::string> touches{};  // a learner's report, as in the answer to a PING
    /// A leader's answer to the last reports of a learner that lags. Present in each ALIVE of a leader, and in no other.
    std::optional<std::vector<Revocation>> revocations{};
};

[[nodiscard]] std::string encoded_alive(const Alive& alive);
[[nodiscard]] std::optional<Alive> decode_alive(std::string_view data);

/// A frame on the election port that begins with this has the data of an ALIVE after it.
inline constexpr std::string_view kHeartbeatMark = "zabd-hbt";

}  // namespace zabd::wire
