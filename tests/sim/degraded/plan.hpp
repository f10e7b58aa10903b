// The plan of a degraded run: what is slow, what the clients do, and the time limits that follow from both.
//
// Places name the members by their first role: 0 is the leader, then come the followers, then the observer.
//
// Time      Times count from the beginning of the faults.
// Bounds    The limits assume a window of max(w, sqrt(2 * w * bytes per second)) for each member, where w is
//           kWriteWindowBytes.
#pragma once

#include "tests/sim/time.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

namespace zabd::sim::degraded {

using Place = std::size_t;

enum class Load : std::uint8_t {
    kIdle,        // only pings
    kReader,      // a read in each period
    kWriter,      // a write in each period
    kSaturating,  // keeps its pipeline full of writes
    kTtlOwner,    // refreshes a node whose TTL is two periods
    kMixed,       // the requests of an ordinary seed
};

struct ClientPlan {
    Load load = Load::kIdle;
    Place place = 0;  // it knows no other member
    Duration timeout = seconds(30);
    Duration period = seconds(1);
    std::size_t pipeline = 1;
    std::uint64_t write_bytes = 8;
    bool watches = false;             // it gets an event for each write, so its server never seems silent
    std::optional<Duration> joins{};  // nullopt: it has its session before the faults
    std::optional<Duration> dies{};
    bool dies_silently = false;  // its socket stays open
};

struct Interruption {
    enum class Kind : std::uint8_t { kLeaderStall, kFollowerStall, kOutage };
    Kind kind = Kind::kOutage;
    Duration begin{0};
    Duration length{0};
};

struct Plan {
    std::size_t voters = 3;
    std::size_t observers = 0;
    std::optional<Place> down;  // throughout
    Duration course = seconds(25);

    Duration leader_disk{0};  // the latency of a sync at place 0
    Duration learner_disk{0};
    /// A learner with a slower disk, which the quorum never needs.
    struct Straggler {
        Place place = 1;
        Duration disk{0};
        bool keeps_up = true;  // false: it may lag by syncLimit, and close its clients
    };
    std::optional<Straggler> straggler;
    std::uint64_t link_bytes_per_s = 0;  // of each path; 0: unlimited
    std::vector<Interruption> interruptions;

    std::vector<ClientPlan> clients;  // by ClientId
    bool keeps_epoch = false;         // an election is a violation
    bool equal_shares = false;        // all clients saturate alike

    [[nodiscard]] Duration disk_at(Place place) const;
    [[nodiscard]] bool keeps_up(Place place) const;
    [[nodiscard]] bool saturated() const;
    /// The time in which the quorum commits the windows of all members, and a write of each saturating client.
    [[nodiscard]] Duration drain_time() const;
    /// The longest wait for an answer, if nothing interrupts the ensemble.
    [[nodiscard]] Duration wait_max() const;
    /// From the end of an interruption until all members serve, with an election.
    [[nodiscard]] Duration recovery_time() const;
};

/// The same ensemble and clients, but nothing is slow or interrupted, and no client saturates its member.
[[nodiscard]] Plan without_faults(Plan plan);

}  // namespace zabd::sim::degraded
