// The parts of one role, with a replica under them, for tests that drive them by hand.
#pragma once

#include "wire/jute.hpp"
#include "zab/evidence.hpp"
#include "zab/hard_state_tracker.hpp"
#include "zab/leader/broadcast.hpp"
#include "zab/leader/discovery.hpp"
#include "zab/leader/leader_epoch.hpp"
#include "zab/leader/learners.hpp"
#include "zab/learner/leader_link.hpp"
#include "zab/learner/promise.hpp"
#include "zab/replica.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

namespace zabd::zab {

using Types = std::vector<wire::PacketType>;

/// Server 1 of three voters. Its history ends at 1:5, and all of it is in the checkpoint.
struct Bench {
    static constexpr Zxid kHistoryEnd = Zxid::of(1, 5);
    static HardState usual_state() { return {.accepted_epoch = 1, .current_epoch = 1, .has_history = true}; }

    explicit Bench(HardState found = usual_state())
        : Bench({.membership = Membership({ServerId{1}, ServerId{2}, ServerId{3}})},
                {.applied = kHistoryEnd, .log_begin = kHistoryEnd, .hard_state = std::move(found)}) {}
    /// Another server instead.
    Bench(const Options& options, const Recovered& found)
        : members(options, found.hard_state.members),
          hard_state(options, found.hard_state, members),
          replica(options, found, hard_state, members) {}

    /// The types of the packets that were sent since the last call.
    Types sent() {
        Types types;
        for (const auto& output : std::exchange(out, {}))
            if (const auto* packet = std::get_if<SendPacket>(&output)) types.push_back(packet->packet.type);
        return types;
    }
    template <class Kind>
    [[nodiscard]] std::size_t count() const {
        std::size_t found = 0;
        for (const auto& output : out) found += std::holds_alternative<Kind>(output) ? 1U : 0U;
        return found;
    }
    void finish_saves() {
        while (hard_state.saving()) replica.on(HardStateSaved{}, out);
    }
    /// The process runs all that time.
    void wait(Millis time) {
        for (const auto until = now + time; now < until;) replica.advance_uptime(now += Millis(50));
    }

    Instant now{};
    Outputs out;
    ConfigurationTracker members;
    HardStateTracker hard_state;
    Replica replica;
    Lag lag;
    RoundTrips round_trips{replica.options().self};
    UnreachableWinners unreachable;
    Evidence evidence{replica};
};

/// That server as a leader. The link of a learner has the learner's number.
struct LeaderBench : Bench {
    using Bench::Bench;

    LearnerHandler& connect(const wire::LearnerInfo& info, bool observes = false, Epoch accepted = 1) {
        const LinkId link{static_cast<std::uint64_t>(info.server)};
        learners.add(now, {.link = link});
        learners.find(link)->introduce(info, accepted, observes);
        return *learners.find(link);
    }
    std::optional<Rejection> promise(LearnerHandler& learner, std::int32_t current_epoch, Zxid last) {
        const auto data = Bytes::copy_of(wire::encoded(current_epoch));
        return discovery.handle_ack_epoch(now, learner, {wire::PacketType::kAckEpoch, last, data}, out);
    }
    /// Makes a learner with our history up to date. The first one establishes epoch 2.
    LearnerHandler& join(const wire::LearnerInfo& info, bool observes = false) {
        if (epoch.number() == 0) (void)discovery.begin(out);
        auto& learner = connect(info, observes);
        (void)discovery.admit(now, learner, out);
        finish_saves();
        discovery.on_storage_progress(now, out);
        (void)promise(learner, 1, kHistoryEnd);
        finish_saves();
        learner.acknowledge_newleader();
        epoch.count_newleader_ack(learner.server());
        if (epoch.establish()) {
            broadcast.begin(now, out);
        } else {
            broadcast.add(now, learner, out);
        }
        out.clear();
        return learner;
    }
    Zxid propose() {
        const auto zxid = broadcast.next_zxid();
        broadcast.propose(now, {zxid, "txn"}, out);
        return zxid;
    }
    void ack(LearnerHandler& learner, Zxid zxid) {
        if (learner.acknowledge(zxid)) broadcast.count_ack(now, learner);
        broadcast.commit(now, out);
    }
    void log(Zxid zxid) {
        replica.on(LogDurable{zxid});
        broadcast.count_own_log(now);
        broadcast.commit(now, out);
    }

    LeaderEpoch epoch{replica, hard_state, false, now};
    Learners learners{replica, hard_state, epoch, round_trips, unreachable, now};
    Discovery discovery{replica, hard_state, members, epoch, learners};
    Broadcast broadcast{replica, hard_state, members, epoch, learners};
};

/// That server as a follower of server 2, which is zabd. It has sent FOLLOWERINFO.
struct LearnerBench : Bench {
    explicit LearnerBench(HardState found = usual_state()) : Bench(std::move(found)) {
        link.open(now, LinkId{7});
        promise.send_info(false, false, out);
        out.clear();
    }
    void hear_of_epoch(Epoch epoch) {
        const wire::LeaderInfo info{.secret = ClusterSecret{42}};
        promise.handle_leader_info({wire::PacketType::kLeaderInfo, start_of(epoch), encoded_info(info)}, false, out);
    }
    void promise_epoch(Epoch epoch) {
        hear_of_epoch(epoch);
        finish_saves();
        promise.send_ack_epoch(out);
        out.clear();
    }

    LeaderLink link{replica, lag, ServerId{2}, now};
    Promise promise{replica, hard_state, link, {.zabd_leader = true}};
};

}  // namespace zabd::zab
