// A simulated world that is slow, but not dead. Its faults are mild and known in advance, so it can demand much more
// than sim::World, whose checkers apply too. The seed and the case determine everything.
//
// Order     1. The ensemble forms, and the clients connect. 2. The plan's faults and load. 3. Both end: all members
//           must serve the same state, and all requests must be answered.
// Use       The trace's lines with "degraded:" show the plan, the incidents and the violations.
// Errors    run() throws Violation.
#pragma once

#include "tests/sim/degraded/course.hpp"
#include "tests/sim/degraded/findings.hpp"
#include "tests/sim/degraded/load_client.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

namespace zabd::sim::degraded {

struct Options {
    std::uint64_t seed = 1;
    std::string_view case_name = "mixed";  // see cases.hpp
    bool faults = true;                    // false: the control run
    bool trace = false;
};

class World final : private Network {
public:
    explicit World(const Options& options);

    void run();

    [[nodiscard]] std::uint64_t hash() const { return stage_.trace.hash(); }
    [[nodiscard]] Time virtual_time() const { return stage_.queue.now(); }
    [[nodiscard]] const FaultCounts& faults() const { return stage_.faults; }
    [[nodiscard]] std::size_t reconfigs() const { return history_.reconfigs(); }

private:
    // Network
    void send(const Server& from, ConnectionId connection, std::string_view bytes) override;
    void close(const Server& from, ConnectionId connection) override;
    void server_down(const Server&, bool) override {}  // the member that goes down has no clients
    [[nodiscard]] Link* link_of(ConnectionId connection);

    void make_servers();
    void start_servers();
    void prepare_course();
    void settle();
    [[nodiscard]] bool converged() const;
    void run_for(seconds time);
    void demand(std::string_view what, const std::function<bool()>& done);

    Stage stage_;
    Plan plan_;
    Findings findings_{stage_};
    Checkers checkers_;
    History history_;
    Mesh mesh_{stage_};
    std::vector<std::unique_ptr<Server>> servers_;
    std::optional<Course> course_;
    std::vector<std::unique_ptr<LoadClient>> clients_;
};

}  // namespace zabd::sim::degraded
