// A world in which an operator adds, changes and removes tenants, while their owners and neighbours send pipelines of
// requests. Members crash and are cut off, and one is downgraded and upgraded again. judge.hpp has the invariants.
//
// Order     1. The ensemble forms, in some runs with Options::first_tenants and a first leader that dies. 2. Faults.
//           3. All members are upgraded, and must serve with a tenant. 4. It is removed, and an old member must join.
// Errors    run() throws Violation.
#pragma once

#include "tests/sim/tenants/judge.hpp"

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace zabd::sim::tenants {

class World final : private Network {
public:
    World(std::uint64_t seed, Planted planted, bool trace);

    void run();

    [[nodiscard]] std::uint64_t hash() const { return stage_.trace.hash(); }
    [[nodiscard]] Time virtual_time() const { return stage_.queue.now(); }
    [[nodiscard]] const FaultCounts& faults() const { return stage_.faults; }

private:
    /// A connection, with a session of its own.
    struct Caller {
        const User* user = nullptr;
        Server* server = nullptr;
        bool greeted = false;
        Xid xid_last = 0;
        std::map<Xid, Judge::Answer> asked{};  // those that are judged
        wire::FrameSplitter splitter{1 << 20};
    };

    // Network
    void send(const Server& from, ConnectionId connection, std::string_view bytes) override;
    void close(const Server&, ConnectionId connection) override;
    void server_down(const Server& server, bool power) override;

    void make_servers();
    void act();
    void start(Server& server);
    void stop(Server& server);
    void set_old(bool old);
    void settle();

    void connect(const User& user, Server& server);
    void hear(ConnectionId connection, Caller& caller, std::string_view frame);
    Xid ask(ConnectionId connection, wire::OpCode op, const std::string& body);
    void ask_as_client(ConnectionId connection);
    void ask_as_operator(ConnectionId connection);
    [[nodiscard]] std::string drawn_record(std::string_view name);

    void keep_callers_busy();
    void run_for(Duration time);
    void demand(std::string_view what, const std::function<bool()>& done);
    [[nodiscard]] bool all_serve() const;
    [[nodiscard]] Server& changing() const { return *servers_.back(); }  // it wins ties by its id

    Stage stage_;
    const bool founds_ = stage_.random.per_mille(400);
    Judge judge_{founds_};
    Checkers no_checkers_;
    History history_;
    Mesh mesh_{stage_};
    std::vector<std::unique_ptr<Server>> servers_;
    std::map<ConnectionId, Caller> callers_;
    /// What the operator does with records.
    enum class Aim : std::uint8_t { kAnything, kAdd, kRemove, kRest } aim_ = Aim::kAnything;
    bool kills_founder_ = false;
};

}  // namespace zabd::sim::tenants
