// A simulated world: servers with disks, clients with links, a nemesis that injects faults, and checkers. One seed
// determines everything.
//
// - A world has a standalone server, or an ensemble of 3, 5 or 7 voters and up to two observers. With an operator, 1 or
//   3 voters at first, and two or three servers that wait to become members.
// - The servers of an ensemble start one after the other or all at once. Some voters may start late, so that the others
//   have to form the ensemble without them.
//
// Order     1. Faults for some time. 2. All faults end: an ensemble must agree on a leader, and every client must
//           complete a write within a limited time. 3. The clients stop: no watch may have an event outstanding, and
//           all servers and followers must have the same state. 4. All sessions end. 5. The power is cut once more,
//           everywhere.
// Errors    run() throws Violation. A failed assertion in production code stops the process.
//
// checkers/ has most invariants. These are checked by the world, its history and its servers:
// - I-MODEL: each reply is the one that a small model of the tree gives at the reply's zxid.
// - I-PREFIX: a server applies a prefix of one history.
// - I-CONT: a server's log has no gap.
// - I-LIVE: once all faults are healed, a leader is elected and requests are answered.
// - I-READ: a read barrier passes only when all that was acknowledged before it is applied.
// - I-STOP: a full disk does not end the process.
// - I-JAVA: zabd sends no COMMIT that would end ZooKeeper's process or break its connection.
#pragma once

#include "tests/sim/client.hpp"
#include "tests/sim/liveness.hpp"
#include "tests/sim/nemesis.hpp"
#include "tests/sim/operator.hpp"
#include "tests/sim/origin.hpp"
#include "tests/sim/server.hpp"
#include "tests/sim/stage.hpp"

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace zabd::sim {

struct WorldOptions {
    std::uint64_t seed = 1;
    Planted planted{};
    bool trace = false;
    bool faults = true;
    std::size_t voters = 0;     // 1, 3, 5 or 7; 0: chosen at random
    bool reconfigures = false;  // an operator changes the members
    bool crowded = false;  // clients have large sessions, and servers budgets so small that everything exceeds them
    bool aged = false;     // clients begin with xids near their end. The origin has the other counters
    bool only_hung_disks = false;  // no other kind of fault
    bool queues = false;           // the clients mostly contend in one queue (contender.hpp)
    bool local_clients = false;    // see ServerOptions
    bool racing_reads = false;     // members are distant, reads linearizable, and clients so busy that barriers overlap
    bool feeds = false;            // followers read and follow subtrees (follower.hpp), in small pages and windows
    /// An Administrator takes the place of the nemesis, and makes this kind of change. Empty: all kinds.
    std::optional<std::string> changes{};
    const Origin* origin = nullptr;                   // of a world that does not begin empty
    std::optional<wire::Position> former_position{};  // of the world that it was restored from
};

class World final : private Network {
public:
    explicit World(const WorldOptions& options);

    void run();
    /// In place of run(): stops after the faults, and returns what one of the disks has.
    [[nodiscard]] Origin run_to_disaster(Origin::Way way);

    [[nodiscard]] const History& history() const { return history_; }
    [[nodiscard]] std::uint64_t hash() const { return stage_.trace.hash(); }
    [[nodiscard]] Time virtual_time() const { return stage_.queue.now(); }
    [[nodiscard]] const FaultCounts& faults() const { return stage_.faults; }
    [[nodiscard]] const FeedCounts& fed() const { return stage_.fed; }
    /// The latest that a follower has.
    [[nodiscard]] std::optional<wire::Position> followed_position() const;
    [[nodiscard]] std::size_t reconfigs() const { return history_.reconfigs(); }

    // --- for the nemesis and the administrator ---
    [[nodiscard]] History& history() { return history_; }
    [[nodiscard]] Stage& stage() { return stage_; }
    [[nodiscard]] std::vector<std::unique_ptr<Server>>& servers() { return servers_; }
    [[nodiscard]] std::vector<std::unique_ptr<Client>>& clients() { return clients_; }
    [[nodiscard]] Mesh& mesh() { return mesh_; }
    [[nodiscard]] Nemesis& nemesis() { return *nemesis_; }
    /// nullptr: the members are fixed.
    [[nodiscard]] Operator* operator_of_members() { return operator_.get(); }
    [[nodiscard]] bool ensemble() const { return servers_.size() > 1; }
    [[nodiscard]] bool began(Origin::Way way) const { return options_.origin && options_.origin->way() == way; }
    /// The voter that leads and serves; nullptr: there is none.
    [[nodiscard]] Server* leader();
    /// The servers that the leader lists. Without a leader, all.
    [[nodiscard]] std::vector<Server*> members();
    /// All members serve, under one leader.
    [[nodiscard]] bool converged();
    /// Starts a stopped server again after `wait`.
    void restart(Server& server, Duration wait);
    void run_for(Duration time);
    /// Returns false if `done` did not become true within `time`.
    bool run_until(Duration time, const std::function<bool()>& done);

private:
    // Network
    void send(const Server& from, ConnectionId connection, std::string_view bytes) override;
    void close(const Server& from, ConnectionId connection) override;
    void server_down(const Server& server, bool power) override;
    [[nodiscard]] Link* link_of(const Server& server, ConnectionId connection);

    void start(Server& server);
    void begin();
    void begin_recovered();
    void run_course();
    void look_now_and_then();
    void call_over_http();
    void heal();
    void make_servers(std::size_t voters);
    Follower& add_follower(Caller caller, bool uses_lookups);
    void demand_convergence();
    [[nodiscard]] bool all_quiet();
    void demand_progress();
    void demand_quiet();
    void demand_equal_states();
    void demand_followed();
    void end_sessions();
    void cut_power_at_last();

    Stage stage_;
    WorldOptions options_;
    Checkers checkers_;
    History history_;
    Mesh mesh_;
    std::vector<std::unique_ptr<Server>> servers_;
    const FeedsChecker* feeds_checker_ = nullptr;
    std::deque<Follower> followers_;
    std::deque<LookupCarrier> carriers_;
    std::vector<std::unique_ptr<Client>> clients_;
    Liveness liveness_{stage_, servers_, mesh_};
    std::unique_ptr<Nemesis> nemesis_;
    std::unique_ptr<Operator> operator_;
    Duration course_{0};
    bool corrupt_ = false;  // a server has rightly refused a corrupted disk, so the run ends there
};

}  // namespace zabd::sim
