// The faults of a degraded run: applies those of the plan, and tells the checkers what has happened so far.
#pragma once

#include "tests/sim/degraded/plan.hpp"
#include "tests/sim/server.hpp"

#include <optional>
#include <vector>

namespace zabd::sim::degraded {

/// An interruption that has begun.
struct Incident {
    Time begin{0};
    Duration length{0};
    const Server* stalled = nullptr;  // nullptr: an outage of the network between all members

    [[nodiscard]] Time end() const { return begin + length; }
};

class Course {
public:
    /// `members`: by place.
    Course(Stage& stage, const Plan& plan, Mesh& mesh, std::vector<Server*> members);

    /// All faults end by themselves after Plan::course.
    void start();

    [[nodiscard]] const Plan& plan() const { return plan_; }
    [[nodiscard]] Time now() const { return stage_.queue.now(); }
    [[nodiscard]] bool running() const { return began_ && now() < *began_ + plan_.course; }
    [[nodiscard]] bool dead(ClientId client) const;
    [[nodiscard]] Server& member_of(ClientId client) const { return *members_[plan_.clients[client].place]; }
    /// The member and a leader both serve, and neither is stalled or cut off.
    [[nodiscard]] bool serves(const Server& member) const;
    [[nodiscard]] const std::vector<Incident>& incidents() const { return incidents_; }
    /// When the ensemble has recovered from the last incident, which may be in the future. Requires running().
    [[nodiscard]] Time calm_since() const;

    /// A member that falls behind on saturated links cannot catch up. So the incidents so far may have left this lag.
    [[nodiscard]] Duration lasting_lag() const;
    /// A member cannot catch up while the load saturates its slow disk. So this much may be left of its stalls.
    [[nodiscard]] Duration disk_backlog(Place place) const;

private:
    void interrupt(const Interruption& interruption);
    void heal();
    template <class Visit>
    void for_each_path(const Visit& visit) const;

    Stage& stage_;
    const Plan& plan_;
    Mesh& mesh_;
    std::vector<Server*> members_;
    std::optional<Time> began_;
    std::vector<Incident> incidents_;
};

[[nodiscard]] bool serves_as(const Server& server, core::ServerState state);

}  // namespace zabd::sim::degraded
