// A simulated world whose operator follows the manual's procedures carelessly: he skips, repeats and swaps steps.
//
// - There are three or five voters, and perhaps a standby site of three observers. contenders.hpp has the checks of
//   locks, fencing tokens and writes.
// - In every second world he mishandles disks and machines instead, all with default settings (disk_slips.cpp). There
//   may also be a single server then. Writes may be lost only to a recovery, a restore, or copies on all members.
// - I-LIVE: after each procedure he does what the servers' refusals say, and nothing else. Then all members must serve,
//   and grant the lock.
// - I-SPLIT: no other leader serves by then.
// - I-UNDO: one stale file does not change the voters.
// - I-DRILL: a recovery at the standby site never stops a first site that runs.
// - I-FENCE: a first site that has met its successor never serves again, and keeps its data.
// - I-LEAK: a server that no member lists gets no data.
// - He avoids only the slips that no server can know of (docs/guarantees.md). The trace's lines with "operator:" show
//   what he does.
//
// Errors    run() throws Violation. A failed assertion in production code stops the process.
#pragma once

#include "tests/sim/careless/archive.hpp"
#include "tests/sim/careless/contenders.hpp"
#include "tests/sim/careless/machine.hpp"

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string_view>
#include <vector>

namespace zabd::sim::careless {

[[nodiscard]] wire::EnsembleLines lines_for(const std::vector<Machine*>& voters,
                                            const std::vector<Machine*>& observers = {});

class World {
public:
    World(std::uint64_t seed, Planted planted, bool trace);

    void run();

    [[nodiscard]] std::uint64_t hash() const { return stage_.trace.hash(); }
    [[nodiscard]] Time virtual_time() const { return stage_.queue.now(); }
    [[nodiscard]] const FaultCounts& faults() const { return stage_.faults; }

private:
    using Machines = std::vector<Machine*>;
    using Steps = std::vector<std::function<void()>>;

    void follow_procedures();
    void edit_lines();
    void leave_stale_file();
    void replace_disks();
    void restore();
    void rehearse();
    void promote();
    [[nodiscard]] Steps recovery(const Machines& site, Machine& survivor, const wire::EnsembleLines& lines);
    void follow_carelessly(Steps steps);

    // disk_slips.cpp
    void mishandle_disks();
    void take_copies();
    void damage_disks();
    void put_copy(Machine& machine, std::size_t age);
    void lose_disk(Machine& machine, bool sets_aside);
    void replace_machines();
    void start_unlisted();

    /// Follows remedies until the members serve.
    void settle();
    void follow_remedy();
    void give_up_writes();
    /// Each is false if there was nothing to do.
    bool start_members();
    bool correct_lines();
    bool stop_other_site();
    bool empty_other_histories();
    bool give_survivor_a_vote();
    bool recover_best_survivor();
    bool restore_backup();
    [[nodiscard]] Machine& best_member() const;

    Machine& add_machine(std::size_t id, ServerOptions options);
    void start(Machine& machine);
    void restart(Machine& machine);
    void partition();
    [[nodiscard]] wire::EnsembleLines drawn_lines();
    [[nodiscard]] Machine& any_of(const Machines& site) { return *stage_.random.pick(std::span(site)); }
    [[nodiscard]] Machines leaders();
    /// False: `done` did not become true within `time`.
    bool run_until(Duration time, const std::function<bool()>& done);
    void run_for(Duration time);

    Stage stage_;
    Checkers no_checkers_;
    History history_;
    Mesh mesh_{stage_};
    Contenders contenders_{stage_};
    std::deque<Machine> machines_;
    Machines first_site_;
    Machines standby_;
    Machines members_;           // that shall serve
    wire::EnsembleLines lines_;  // that they shall have
    bool mishandles_disks_ = stage_.random.coin();
    bool has_archive_ = !mishandles_disks_ || stage_.random.per_mille(600);
    Archive archive_;
    Machines replacements_;  // of the first site
    Machine* unlisted_ = nullptr;
    std::vector<std::map<ServerId, Store::Image>> copies_;  // of all members, at one moment each
    bool autocreate_ = true;
    std::optional<Backup> backup_;
};

}  // namespace zabd::sim::careless
