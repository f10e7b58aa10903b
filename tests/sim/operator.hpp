// An operator who changes the members at random, through clients, while the faults go on.
//
// - In a change, one server joins, leaves, or takes another role; or all get new roles at once, sometimes in groups.
//   Two requests may race for one version. Servers that are not members keep running.
// - Configuration files are never brought up to date, except for a server whose disk is lost.
#pragma once

#include "tests/sim/server.hpp"
#include "tests/sim/workload.hpp"
#include "wire/server_lines.hpp"

#include <string>

namespace zabd::sim {

class World;

[[nodiscard]] wire::EnsembleServer line_of(ServerId server, bool observer);
/// What zoo.cfg says on a server that is set up for these members.
[[nodiscard]] std::string file_of(ServerId server, wire::EnsembleLines members);

class Operator {
public:
    Operator(World& world, Duration course);

    void start() { wait(); }
    void stop() { stopped_ = true; }
    /// Whether the members can do without what this server has on its disk. If so, it gets a new zoo.cfg, and no change
    /// begins until it serves again.
    [[nodiscard]] bool spares_disk_of(Server& server);

private:
    void wait();
    void act();
    [[nodiscard]] ClientRequest drawn_request(const wire::EnsembleLines& members);
    [[nodiscard]] wire::EnsembleLines drawn_members();

    World& world_;
    Stage& stage_;
    Duration interval_;
    Time asked_at_{0};
    bool stopped_ = false;
    bool disk_lost_ = false;
};

}  // namespace zabd::sim
