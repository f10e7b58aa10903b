// An election that a test drives by hand.
#pragma once

#include "zab/election/election.hpp"

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

namespace zabd::zab {

inline constexpr ServerId kOne{1}, kTwo{2}, kThree{3}, kFour{4};

/// Server 1 of three voters, and what it is told by hand.
class TestElection {
public:
    explicit TestElection(Membership membership = Membership({kOne, kTwo, kThree}), bool autocreate = true)
        : election(kOne, std::move(membership), "version=0", autocreate) {}

    void begin(std::optional<Zxid> zxid, Epoch epoch = 0, std::uint64_t ensemble = 0) {
        out.clear();
        election.begin(now, {.zxid = zxid, .current_epoch = epoch, .identity = {.ensemble = ensemble}}, out);
    }
    void looking(ServerId from, std::int64_t leader, std::int64_t zxid, std::int64_t round = 1,
                 std::int64_t epoch = 0) {
        hear(from, {wire::PeerState::kLooking, leader, zxid, round, epoch});
    }
    void hear(ServerId from, wire::Notification received) {
        out.clear();
        election.on(now, {from, std::move(received)}, out);
    }
    void wait(Millis time) {
        out.clear();
        now += time;
        election.tick(now, out);
    }
    /// What it told last, and to how many.
    [[nodiscard]] std::optional<SendNotification> received() const {
        std::optional<SendNotification> last;
        for (const auto& output : out)
            if (const auto* sent = std::get_if<SendNotification>(&output)) last = *sent;
        return last;
    }

    Election election;
    Instant now{Millis(1000)};
    std::vector<Output> out;
};

}  // namespace zabd::zab
