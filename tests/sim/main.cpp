// zabd-sim: runs the simulator on one seed or on many.
#include "tests/sim/administrator.hpp"
#include "tests/sim/careless/world.hpp"
#include "tests/sim/credentials/world.hpp"
#include "tests/sim/degraded/cases.hpp"
#include "tests/sim/degraded/world.hpp"
#include "tests/sim/mishandled/world.hpp"
#include "tests/sim/tenants/world.hpp"
#include "tests/sim/world.hpp"

#include <CLI/CLI.hpp>
#include <fmt/format.h>
#include <unistd.h>

#include <chrono>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <optional>
#include <string>

namespace {

using namespace zabd::sim;

enum Exit : int { kPassed = 0, kIncorrect = 1, kUsage = 2, kNotLive = 3, kCrashed = 4, kTame = 5 };

/// What to say when production code stops the process; made before each run, as a signal handler cannot.
std::string crash_text;

void on_abort(int) {
    (void)!::write(STDERR_FILENO, crash_text.data(), crash_text.size());
    ::_exit(kCrashed);
}

struct Totals {
    std::uint64_t seeds = 0;
    Duration virtual_time{0};
    std::uint64_t reconfigs = 0;
    FaultCounts faults;
    FeedCounts fed;
};

std::string option_of(Planted planted) {
    for (const auto& [bug, name] : kBugs)
        if (planted.is(bug)) return fmt::format(" --planted {}", name);
    return {};
}

std::string replay_line(const WorldOptions& options, bool restores) {
    const auto servers = options.voters == 0 ? "" : fmt::format(" --servers {}", options.voters);
    std::string changes = options.changes ? " --changes" : "";
    if (!options.changes.value_or("").empty()) changes += " --only " + *options.changes;
    return fmt::format(
        "zabd-sim --seed {}{}{}{}{}{}{}{}{}{}{}{} --trace", options.seed, servers, changes,
        restores ? " --restore" : "", options.reconfigures ? " --reconfigure" : "", options.crowded ? " --crowded" : "",
        options.aged ? " --aged" : "", options.racing_reads ? " --racing-reads" : "", options.queues ? " --queues" : "",
        options.local_clients ? " --local-clients" : "", options.feeds ? " --feeds" : "", option_of(options.planted));
}

void conclude(const auto& world, std::uint64_t seed, bool prints_hash, Totals& totals) {
    if (prints_hash) fmt::print("{} {:016x}\n", seed, world.hash());
    totals.virtual_time += world.virtual_time();
    if constexpr (requires { world.reconfigs(); }) totals.reconfigs += world.reconfigs();
    if constexpr (requires { world.fed(); }) totals.fed.add(world.fed());
    totals.faults.add(world.faults());
}

void run_world(WorldOptions options, bool prints_hash, Totals& totals) {
    Random random(options.seed);
    std::optional<Origin> origin;
    if (options.aged) options.origin = &origin.emplace(random);
    World world(options);
    world.run();
    conclude(world, options.seed, prints_hash, totals);
}

/// A world ends in the middle of its faults. Two others, one after the other, begin with what one of its disks has.
void run_restored_worlds(WorldOptions options, bool prints_hash, Totals& totals) {
    constexpr Origin::Way kWays[] = {Origin::Way::kRestoredWithId, Origin::Way::kRestoredApart,
                                     Origin::Way::kRecovered};
    const auto seed = options.seed;
    World former(options);
    auto origin = former.run_to_disaster(kWays[seed % std::size(kWays)]);
    auto token = former.history().zxid_committed();
    options.origin = &origin;
    options.former_position = former.followed_position();
    for (const std::uint64_t again : {1, 2}) {
        options.seed = seed + (again << 32);
        World world(options);
        world.run();
        const auto& history = world.history();
        if (const auto first = history.behind(history.origin())) {  // none, if its only disk was corrupted at once
            if (*first <= token)
                violated("I-MONO", fmt::format("a restored world gives {:#x} after {:#x}", first->value, token.value));
            token = history.zxid_committed();
        }
        origin.wait(world.virtual_time() + std::chrono::days(7));  // a wrong clock may have advanced its epoch
        conclude(world, seed, prints_hash, totals);
    }
}

/// Exit code. `line` is the command that repeats the run.
int run_reporting(const std::string& line, Totals& totals, const auto& run_seed) {
    crash_text = fmt::format("FAILED: {}: crash: production code stopped the process, see above\n", line);
    try {
        run_seed();
    } catch (const Violation& violation) {
        std::fflush(stdout);
        fmt::print(stderr, "FAILED: {}: {}: {}\n", line, violation.invariant, violation.what);
        return violation.invariant == "I-LIVE" ? kNotLive : kIncorrect;
    }
    ++totals.seeds;
    return kPassed;
}

int run(const WorldOptions& options, bool restores, bool prints_hash, Totals& totals) {
    return run_reporting(replay_line(options, restores), totals, [&] {
        restores ? run_restored_worlds(options, prints_hash, totals) : run_world(options, prints_hash, totals);
    });
}

int run_degraded(const WorldOptions& options, std::string_view case_name, bool prints_hash, Totals& totals) {
    if (case_name.empty()) case_name = degraded::case_of_seed(options.seed);
    const auto line = fmt::format("zabd-sim --seed {} --degraded --case {}{} --trace", options.seed, case_name,
                                  options.faults ? "" : " --no-faults");
    return run_reporting(line, totals, [&] {
        degraded::World world(
            {.seed = options.seed, .case_name = case_name, .faults = options.faults, .trace = options.trace});
        world.run();
        conclude(world, options.seed, prints_hash, totals);
    });
}

template <class OwnWorld>
int run_own_world(std::string_view flag, const WorldOptions& options, bool prints_hash, Totals& totals) {
    const auto line = fmt::format("zabd-sim --seed {} {}{} --trace", options.seed, flag, option_of(options.planted));
    return run_reporting(line, totals, [&] {
        OwnWorld world(options.seed, options.planted, options.trace);
        world.run();
        conclude(world, options.seed, prints_hash, totals);
    });
}

std::uint64_t fresh_seed() {
    const auto since_epoch = std::chrono::system_clock::now().time_since_epoch();
    return static_cast<std::uint64_t>(std::chrono::duration_cast<std::chrono::milliseconds>(since_epoch).count()) *
           1000;
}

void report(const Totals& totals, std::chrono::duration<double> took) {
    const auto virtual_hours = static_cast<double>(totals.virtual_time.count()) / 3.6e9;
    fmt::print("seeds {}  virtual hours {:.1f}  virtual hours per wall minute {:.1f}  took {:.1f} s\n", totals.seeds,
               virtual_hours, virtual_hours * 60 / took.count(), took.count());
    if (totals.reconfigs != 0) fmt::print("changes of the members {}\n", totals.reconfigs);
    for (const auto& kind : fault_kinds()) {
        fmt::print("  {:<9} {:<32} {:>9}\n", kind.group, kind.name, totals.faults.of(kind.fault));
    }
    if (totals.fed.of(Fed::kSnapshot) == 0) return;
    for (std::size_t kind = 0; kind < kFedKinds.size(); ++kind)
        fmt::print("  {:<9} {:<32} {:>9}\n", "followers", kFedKinds[kind].name, totals.fed.counts[kind]);
}

/// Exit code. Followers must have met every case, and far more changes than reasons to read again.
int demand_fed(const Totals& totals, bool crowded, bool restores) {
    const auto& fed = totals.fed;
    int exit = kPassed;
    for (std::size_t kind = 0; kind < kFedKinds.size(); ++kind) {
        const auto floor = kFedKinds[kind].per_10_seeds * totals.seeds / 10;
        const bool applies =
            (crowded || Fed(kind) != Fed::kUnlistedEnd) && (restores || Fed(kind) != Fed::kOtherHistory);
        if (!applies || fed.counts[kind] >= floor) continue;
        fmt::print(stderr, "FAILED: followers met '{}' {} times, and {} are the least\n", kFedKinds[kind].name,
                   fed.counts[kind], floor);
        exit = kTame;
    }
    const auto changes = fed.of(Fed::kChange) + fed.of(Fed::kChangeForLookup);
    const auto doubts = fed.of(Fed::kReadAgain) - fed.of(Fed::kUnlistedEnd) + fed.of(Fed::kTooOld);
    if (changes >= 3 * doubts) return exit;
    fmt::print(stderr, "FAILED: followers got {} changes, and had to read again {} times\n", changes, doubts);
    return kTame;
}

/// Exit code.
int demand_floors(const Totals& totals) {
    const auto found = too_rare(totals.faults, totals.seeds);
    std::fflush(stdout);
    for (const auto& [name, count, floor] : found)
        fmt::print(stderr, "FAILED: the fault '{}' was injected {} times, and {} are the least\n", name, count, floor);
    return found.empty() ? kPassed : kTame;
}

struct Sweep {
    WorldOptions options;
    std::uint64_t seeds = 0, from = 1;
    double minutes = 0;
    bool fresh = false, keeps_going = false;
    bool prints_report = false, prints_hashes = false, wants_floors = false;
    bool restores = false, degrades = false, mishandles = false, slips = false, shares = false, revokes = false;
    std::string case_name;
};

/// An exit code, if there is nothing to run.
std::optional<int> parse(int argc, char** argv, Sweep& sweep) {
    CLI::App app("Runs zabd's core and storage in a simulated world, and checks that its promises hold.");
    bool no_faults = false, changes = false;
    std::string planted, only_change;
    app.add_option("--seed", sweep.options.seed, "run this one");
    app.add_option("--seeds", sweep.seeds, "run so many");
    app.add_option("--from", sweep.from, "the first of them");
    app.add_option("--minutes", sweep.minutes, "go on with further ones for so long");
    app.add_flag("--fresh", sweep.fresh, "begin with a seed that nobody has run, made of the time");
    app.add_flag("--keep-going", sweep.keeps_going, "run the other seeds though one has failed");
    app.add_flag("--trace", sweep.options.trace, "print what happens");
    app.add_flag("--report", sweep.prints_report, "print counts at the end");
    app.add_flag("--floors", sweep.wants_floors,
                 "fail if a kind of fault was too rare, of 800 seeds or more; with --feeds, a case of the followers");
    app.add_flag("--hashes", sweep.prints_hashes, "print each seed and its hash");
    app.add_flag("--no-faults", no_faults, "let nothing go wrong");
    app.add_option("--servers", sweep.options.voters, "so many voters: 1, 3, 5 or 7; else drawn for each seed")
        ->check(CLI::IsMember({1, 3, 5, 7}));
    app.add_flag("--restore", sweep.restores, "restore or recover further worlds from each")
        ->excludes(app.add_flag("--reconfigure", sweep.options.reconfigures, "change the members at random"));
    app.add_flag("--crowded", sweep.options.crowded,
                 "large sessions, fan-outs and listings, slow readers, and small steps");
    app.add_flag("--aged", sweep.options.aged, "versions, sequence counters and xids begin near their ends")
        ->excludes("--restore", "--reconfigure", "--floors");
    app.add_option("--planted", planted, "plant this bug");
    app.add_flag("--degraded", sweep.degrades,
                 "slow disks, thin links, stalls and saturating clients, with stricter checks")
        ->excludes("--servers", "--restore", "--reconfigure", "--crowded", "--aged", "--planted", "--floors");
    app.add_option("--case", sweep.case_name, "this kind of degraded run; else chosen by the seed")
        ->needs("--degraded")
        ->check(CLI::IsMember(degraded::case_names()));
    app.add_flag("--mishandled", sweep.mishandles,
                 "an operator copies, rolls back, empties and swaps disks, and starts members alone")
        ->excludes("--servers", "--restore", "--reconfigure", "--crowded", "--aged", "--degraded", "--no-faults",
                   "--floors");
    app.add_flag("--changes", changes, "an administrator changes settings, voters, addresses, ports and disks")
        ->excludes("--servers", "--restore", "--reconfigure", "--crowded", "--aged", "--degraded", "--mishandled",
                   "--no-faults", "--floors");
    app.add_flag("--careless", sweep.slips,
                 "an operator skips, repeats and swaps the steps of procedures, and follows remedies")
        ->excludes("--servers", "--restore", "--reconfigure", "--crowded", "--aged", "--degraded", "--mishandled",
                   "--changes", "--no-faults", "--floors");
    app.add_flag("--tenants", sweep.shares,
                 "an operator changes tenants and downgrades a member, amid owners and neighbours")
        ->excludes("--servers", "--restore", "--reconfigure", "--crowded", "--aged", "--degraded", "--mishandled",
                   "--changes", "--careless", "--no-faults", "--floors");
    app.add_flag("--credentials", sweep.revokes,
                 "an operator issues and revokes the tokens of clients that never give up")
        ->excludes("--servers", "--restore", "--reconfigure", "--crowded", "--aged", "--degraded", "--mishandled",
                   "--changes", "--careless", "--tenants", "--no-faults", "--floors");
    app.add_flag("--queues", sweep.options.queues, "the clients contend for locks and leases, and wait in the servers");
    app.add_flag("--local-clients", sweep.options.local_clients, "the clients connect as HTTP callers do");
    app.add_flag("--racing-reads", sweep.options.racing_reads,
                 "busy clients of distant members, with linearizable reads")
        ->excludes("--degraded", "--mishandled", "--changes", "--careless", "--floors");
    app.add_flag("--feeds", sweep.options.feeds, "followers read subtrees and follow their changes")
        ->excludes("--degraded", "--mishandled", "--changes", "--careless");
    app.add_option("--only", only_change, "only this kind of change")
        ->needs("--changes")
        ->check(
            CLI::IsMember(std::vector<std::string>(Administrator::kChanges.begin(), Administrator::kChanges.end())));
    app.footer("Exit codes: 1 a broken invariant, 3 I-LIVE, 4 a failed assertion, 5 a fault was too rare (--floors)");
    CLI11_PARSE(app, argc, argv);
    for (const auto& [bug, name] : kBugs)
        if (planted == name) sweep.options.planted.bug = bug;
    if (!planted.empty() && sweep.options.planted.is(Bug::kNone)) return kUsage;
    sweep.options.faults = !no_faults;
    if (changes) sweep.options.changes = only_change;
    if (sweep.wants_floors && !sweep.options.feeds &&
        (no_faults || sweep.options.voters != 0 || sweep.options.reconfigures || sweep.options.crowded ||
         sweep.restores))
        return kUsage;  // they are those of the usual mixture
    if (sweep.seeds == 0 && sweep.minutes == 0) {
        sweep.seeds = 1;
        sweep.from = sweep.options.seed;
    }
    return std::nullopt;
}

int run_one(const Sweep& sweep, Totals& totals) {
    if (sweep.degrades) return run_degraded(sweep.options, sweep.case_name, sweep.prints_hashes, totals);
    if (sweep.mishandles)
        return run_own_world<mishandled::World>("--mishandled", sweep.options, sweep.prints_hashes, totals);
    if (sweep.shares) return run_own_world<tenants::World>("--tenants", sweep.options, sweep.prints_hashes, totals);
    if (sweep.revokes)
        return run_own_world<credentials::World>("--credentials", sweep.options, sweep.prints_hashes, totals);
    if (sweep.slips) return run_own_world<careless::World>("--careless", sweep.options, sweep.prints_hashes, totals);
    return run(sweep.options, sweep.restores, sweep.prints_hashes, totals);
}

int run_sweep(Sweep sweep) {
    std::signal(SIGABRT, on_abort);
    const auto start = std::chrono::steady_clock::now();
    const auto took = [&] { return std::chrono::duration<double>(std::chrono::steady_clock::now() - start); };
    Totals totals;
    int first_failure = kPassed;
    if (sweep.fresh) sweep.from = fresh_seed();
    if (sweep.fresh) fmt::print("from seed {}\n", sweep.from);
    std::fflush(stdout);
    for (auto seed = sweep.from; seed < sweep.from + sweep.seeds || took().count() < sweep.minutes * 60; ++seed) {
        sweep.options.seed = seed;
        const auto exit = run_one(sweep, totals);
        if (exit != kPassed && !sweep.keeps_going) return exit;
        if (first_failure == kPassed) first_failure = exit;
    }
    if (sweep.prints_report) report(totals, took());
    if (first_failure != kPassed) return first_failure;
    if (!sweep.wants_floors) return kPassed;
    return sweep.options.feeds ? demand_fed(totals, sweep.options.crowded, sweep.restores) : demand_floors(totals);
}

}  // namespace

int main(int argc, char** argv) {
    Sweep sweep;
    if (const auto exit = parse(argc, argv, sweep)) return *exit;
    return run_sweep(sweep);
}
