// A simulated world whose operator mishandles data, amid crashes and partitions. Its history forks, so judge.hpp takes
// the place of the oracle.
//
// - There are three or five voters. Some ensembles have grown from server 1, whose zoo.cfg still lists only itself.
// - The operator picks some members, and only ever touches those. He rolls their disks back, empties, swaps or
//   overwrites them with a copy, and starts them standalone or as sole voters. No check of the shell stops him.
// - At the end, all start with their usual zoo.cfg. All that serve must have one leader (I-SPLIT). If a majority is
//   untouched, a quorum must commit a write (I-LIVE), unless the others have drawn it onto two branches.
// - The trace's lines with "operator:" show what the operator does.
//
// Errors    run() throws Violation. A failed assertion in production code stops the process.
#pragma once

#include "tests/sim/mishandled/judge.hpp"
#include "tests/sim/server.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <vector>

namespace zabd::sim::mishandled {

class World final : private Network {
public:
    World(std::uint64_t seed, Planted planted, bool trace);

    void run();

    [[nodiscard]] std::uint64_t hash() const { return stage_.trace.hash(); }
    [[nodiscard]] Time virtual_time() const { return stage_.queue.now(); }
    [[nodiscard]] const FaultCounts& faults() const { return stage_.faults; }

private:
    enum class Setup : std::uint8_t { kMember, kStandalone, kSoleVoter };
    struct Member {
        std::unique_ptr<Server> server;
        core::Options usual;
        std::vector<Store::Image> snapshots{};  // of all members at the same moments
        bool disk_replaced = false;
    };
    struct Archive {
        std::vector<Branch> ends;
        Writes writes;
    };

    // Network: nobody reads the replies.
    void send(const Server&, ConnectionId, std::string_view) override {}
    void close(const Server&, ConnectionId) override {}
    void server_down(const Server&, bool) override {}

    void make_members(std::size_t voters);
    void form();
    void act();
    void mishandle();
    void partition();
    void take_snapshots();
    void replace_disk(Member& member, const Store::Image& image);
    void start(Member& member, Setup setup = Setup::kMember);
    void stop(Member& member);

    /// In a session of its own.
    void ask(Server& server, wire::OpCode op, const std::string& body);
    void write(Server& server);
    /// Judges as it goes. False: `done` did not become true within `time`.
    bool run_until(Duration time, const std::function<bool()>& done);
    void run_for(Duration time);
    void look();
    void extend_archive();
    /// The server that leads all voters, and serves; nullptr: there is none.
    [[nodiscard]] Server* leader() const;
    [[nodiscard]] bool has_untouched_majority() const;
    void settle();

    Stage stage_;
    Checkers no_checkers_;
    History history_;
    Mesh mesh_{stage_};
    bool grown_ = stage_.random.per_mille(300);
    bool replaces_disks_ = stage_.random.per_mille(750);
    std::vector<Member> members_;
    std::vector<Member*> touched_;
    std::optional<Judge> judge_;
    std::optional<Archive> archive_;
    std::uint64_t writes_per_mille_ = 0;  // for each server, between two looks of the judge
    std::uint64_t writes_ = 0;
};

}  // namespace zabd::sim::mishandled
