// Observes what a server sends to another one on a quorum link, packet by packet. Checkers see the packets here, and
// planted bugs change them. Each link has one tap at each end.
#pragma once

#include "tests/sim/planted_bugs.hpp"
#include "tests/sim/random.hpp"
#include "wire/packet_splitter.hpp"
#include "wire/quorum.hpp"

#include <functional>
#include <optional>
#include <string>
#include <string_view>

namespace zabd::sim {

/// It forwards Workload::poison().
[[nodiscard]] bool is_poison(const wire::QuorumPacket& packet);

class PacketTap {
public:
    struct Passed {
        std::string sent;
        std::string heard;  // planted: a false answer for the sender
    };
    /// `see` gets each packet before a bug changes it.
    Passed pass(std::string_view bytes, Planted planted, Random& random,
                const std::function<void(const wire::QuorumPacket&)>& see);

private:
    void plant(wire::QuorumPacket packet, Planted planted, Random& random, Passed& out);
    void plant_in_sync(wire::QuorumPacket packet, Bug bug, Passed& out);
    void plant_in_broadcast(wire::QuorumPacket packet, Bug bug, Random& random, Passed& out);
    void plant_in_requests(wire::QuorumPacket packet, Bug bug, Random& random, Passed& out);
    void swap_requests(wire::QuorumPacket packet, Random& random, Passed& out);
    void put_behind_sync(wire::QuorumPacket packet, Passed& out);

    wire::PacketSplitter splitter_{std::size_t{64} << 20};
    bool acknowledged_ = false;  // this end is a learner, and has got past any snapshot
    // The state of the learner at the other end, if there is one.
    bool new_leader_sent_ = false;
    bool up_to_date_ = false;
    std::string held_;                                  // packets that are sent later
    int pings_ = 0;                                     // since `held_` was filled
    std::optional<wire::QuorumPacket> request_behind_;  // a request held back until the next packet
};

}  // namespace zabd::sim
