#include "tests/sim/careless/world.hpp"

#include "tests/sim/operator.hpp"
#include "tests/sim/partitions.hpp"
#include "zab/configuration_tracker.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

namespace zabd::sim::careless {
namespace {

constexpr Duration kBetweenRequests = milliseconds(250);
constexpr Duration kPatience = seconds(8);  // before the operator reads the status
constexpr int kRemediesMax = 8;

}  // namespace

wire::EnsembleLines lines_for(const std::vector<Machine*>& voters, const std::vector<Machine*>& observers) {
    wire::EnsembleLines lines;
    for (const auto* machine : voters) lines.servers[machine->id()] = line_of(machine->id(), false);
    for (const auto* machine : observers) lines.servers[machine->id()] = line_of(machine->id(), true);
    return lines;
}

World::World(std::uint64_t seed, Planted planted, bool trace) : stage_(seed, planted, trace) {
    auto& random = stage_.random;
    history_.may_fork = true;
    const std::size_t observers = !mishandles_disks_ && random.per_mille(400) ? 3 : 0;
    std::size_t voters = observers != 0 || random.per_mille(400) ? 3 : 5;
    if (mishandles_disks_ && random.per_mille(250)) voters = 1;
    ServerOptions options;
    options.core.zab.tick = Millis(500);
    options.core.zab.reconfig_enabled = random.per_mille(300);
    options.core.sessions.timeout_max = Contenders::kSessionTimeout;
    options.store.member = voters > 1 || options.core.zab.reconfig_enabled;
    if (has_archive_) options.archive_time_max = seconds(3);
    options.store.checkpoint.age = Millis(2000);
    options.sync_max = milliseconds(random.coin() ? 2 : 50);
    for (std::size_t n = 1; n <= voters + observers; ++n) {
        members_.push_back(&add_machine(n, options));
        (n <= voters ? first_site_ : standby_).push_back(members_.back());
    }
    lines_ = lines_for(first_site_, standby_);
    if (!mishandles_disks_) return;
    for (std::size_t n = 1; n <= voters; ++n) replacements_.push_back(&add_machine(voters + n, options));
    options.store.member = true;
    unlisted_ = &add_machine(2 * voters + 1, options);
}

Machine& World::add_machine(std::size_t id, ServerOptions options) {
    options.core.zab.self = static_cast<ServerId>(id);
    auto& machine = machines_.emplace_back(
        stage_, std::make_unique<Server>(stage_, options, contenders_, mesh_, history_, no_checkers_));
    machine.server().on_death = [this, &machine](bool) {
        // The other members may show that a copy is old. It then goes into quarantine.
        if (copies_.empty()) violated("I-STOP", machine.server().reason().where);
        start(machine);
    };
    if (!stage_.planted.is(Bug::kArchiveIgnored))
        machine.server().read_archive = [this](const HardState& state, Zxid last) {
            return archive_.read(state, last, first_site_.size() == 1);
        };
    machine.empty();
    return machine;
}

void World::run() {
    for (auto* machine : members_) {
        machine->edit(lines_);
        start(*machine);
    }
    settle();
    mishandles_disks_ ? mishandle_disks() : follow_procedures();
}

// --- the procedures --------------------------------------------------------------------------------------------------

void World::follow_procedures() {
    auto& random = stage_.random;
    // Empty servers that found an ensemble of their own are no split brain only if they are a quorum of the former one.
    autocreate_ = standby_.empty() && random.per_mille(400);
    for (auto& machine : machines_) machine.stop();
    backup_ = any_of(first_site_).read_data();
    start_members();
    settle();
    for (auto procedures = random.between(standby_.empty() ? 1 : 0, 3); procedures > 0; --procedures) {
        switch (random.below(autocreate_ || !standby_.empty() ? 3 : 7)) {
            case 0: replace_disks(); break;
            case 1: follow_carelessly(recovery(members_, any_of(first_site_), lines_)); break;
            case 2: restore(); break;
            case 3: leave_stale_file(); break;
            default: edit_lines();
        }
        settle();
    }
    if (!lines_.observers().empty()) random.per_mille(300) ? rehearse() : promote();
}

void World::follow_carelessly(Steps steps) {
    auto& random = stage_.random;
    for (auto slips = random.below(4); slips > 0 && steps.size() > 1; --slips) {
        const auto one = steps.begin() + static_cast<std::ptrdiff_t>(random.below(steps.size()));
        const auto other = steps.begin() + static_cast<std::ptrdiff_t>(random.below(steps.size()));
        switch (random.below(3)) {
            case 0: steps.erase(one); break;
            case 1: steps.insert(std::max(one, other), Steps::value_type(*std::min(one, other))); break;
            default: std::iter_swap(one, other);
        }
    }
    for (const auto& step : steps) {
        step();
        run_for(random.between(Duration(0), random.per_mille(100) ? seconds(20) : milliseconds(500)));
    }
}

void World::edit_lines() {
    for (auto edits = stage_.random.between(1, 3); edits > 0; --edits) {
        const auto lines = drawn_lines();
        Steps steps;
        for (auto* machine : members_) {
            steps.emplace_back([=] { machine->edit(lines); });
            steps.emplace_back([=] { machine->stop(); });
            if (stage_.random.per_mille(100)) steps.emplace_back([=] { machine->empty(); });
            if (lines.servers.contains(machine->id()) || stage_.random.coin())
                steps.emplace_back([=, this] { start(*machine); });
        }
        if (stage_.random.per_mille(300)) partition();
        follow_carelessly(std::move(steps));
    }
    mesh_.heal();
    correct_lines();
}

void World::leave_stale_file() {
    const auto voters_in_force = [&] { return zab::recorded_members(best_member().stored().members).voters(); };
    const auto before = voters_in_force();
    auto& stale = any_of(members_);
    stale.edit(drawn_lines());
    restart(stale);
    for (int elections = 0; elections < 4; ++elections) {
        const auto stopped = leaders();
        for (auto* leader : stopped) leader->stop();
        run_for(seconds(2));
        for (auto* leader : stopped) start(*leader);
        run_for(seconds(2));
        if (voters_in_force() != before) violated("I-UNDO", "one member's file has changed the voters");
    }
    correct_lines();
}

void World::replace_disks() {
    Steps stops, starts;
    for (auto* machine : members_) {
        stops.emplace_back([=] { machine->stop(); });
        if (stage_.random.coin()) stops.emplace_back([=] { machine->empty(); });
        starts.emplace_back([=, this] { start(*machine); });
    }
    stops.insert(stops.end(), starts.begin(), starts.end());
    follow_carelessly(std::move(stops));
}

World::Steps World::recovery(const Machines& site, Machine& survivor, const wire::EnsembleLines& lines) {
    Steps steps;
    for (auto* machine : site) steps.emplace_back([=] { machine->stop(); });
    steps.emplace_back([&survivor] { survivor.recover(); });
    for (auto* machine : site) steps.emplace_back([=] { machine->edit(lines); });
    steps.emplace_back([this, &survivor] { start(survivor); });
    for (auto* machine : site) {
        if (machine == &survivor) continue;
        steps.emplace_back([=] { machine->empty(); });
        steps.emplace_back([=, this] { start(*machine); });
    }
    return steps;
}

void World::restore() {
    auto from = backup_.value();
    Steps steps;
    const bool one_by_one = stage_.random.per_mille(300);
    for (auto* machine : one_by_one ? Machines{} : members_) steps.emplace_back([=] { machine->stop(); });
    for (auto* machine : members_) {
        if (one_by_one) steps.emplace_back([=] { machine->stop(); });
        steps.emplace_back([=] { machine->empty(); });
        steps.emplace_back([=, &from] { machine->restore(from); });
    }
    for (auto* machine : members_) steps.emplace_back([=, this] { start(*machine); });
    follow_carelessly(std::move(steps));
}

void World::rehearse() {
    stage_.trace.event("operator: promotes the standby site while the first one runs");
    follow_carelessly(recovery(standby_, any_of(standby_), lines_for(standby_)));
    run_for(seconds(5));
    for (auto* machine : first_site_) machine->stop();
    run_for(stage_.random.between(Duration(0), seconds(10)));
    for (auto* machine : first_site_) start(*machine);
    run_for(seconds(10));
    if (!std::ranges::all_of(first_site_, &Machine::serves)) violated("I-DRILL", "the first site has stopped");
    members_ = first_site_;
    settle();
}

void World::promote() {
    const auto power_returns = [&] {
        for (auto* machine : first_site_) {
            start(*machine);
            run_for(stage_.random.between(Duration(0), seconds(2)));
        }
        run_for(seconds(10));
    };
    stage_.trace.event("operator: the first site loses power");
    for (auto* machine : first_site_) machine->server().cut_power();
    const auto former = first_site_.front()->stored();
    members_ = standby_;
    lines_ = lines_for(standby_);
    if (stage_.random.per_mille(300)) {
        for (auto* machine : standby_) machine->stop();
        any_of(standby_).recover();
        power_returns();
        correct_lines();
    } else {
        follow_carelessly(recovery(standby_, any_of(standby_), lines_));
    }
    settle();
    if (!best_member().stored().lineage.restored()) return;  // he has lost all data, and founded an unrelated ensemble
    run_for(seconds(1));
    const auto* running = &any_of(standby_);
    for (auto* machine : standby_)
        if (machine != running && stage_.random.coin()) machine->stop();
    power_returns();
    settle();
    for (auto& machine : machines_) machine.stop();
    power_returns();
    if (!leaders().empty()) violated("I-FENCE", "the first site serves again while its successor is down");
    if (const auto kept = first_site_.front()->stored(); !kept.has_history || kept.secret != former.secret)
        violated("I-FENCE", "the first site has lost its data");
}

// --- the remedies ----------------------------------------------------------------------------------------------------

void World::settle() {
    const auto all_serve = [&] { return std::ranges::all_of(members_, &Machine::serves); };
    run_for(seconds(1));
    for (int remedies = 0; !run_until(kPatience, all_serve); ++remedies) {
        if (remedies == kRemediesMax) violated("I-LIVE", "the remedies do not help");
        follow_remedy();
    }
    const auto token = contenders_.last_token();
    if (!run_until(minutes(1), [&] { return contenders_.last_token() > token; }))
        violated("I-LIVE", "all members serve, but nobody gets the lock");
    if (leaders().size() > 1) violated("I-SPLIT", "two leaders serve");
    for (auto* machine : members_) archive_.add(machine->server());
    contenders_.excuse_losses(!mishandles_disks_);
}

/// The mildest one that any member names.
void World::follow_remedy() {
    constexpr std::pair<std::string_view, bool (World::*)()> kRemedies[] = {
        {"", &World::start_members},
        {"server lines", &World::correct_lines},
        {"stop that ensemble", &World::stop_other_site},
        {"move zabd/ out", &World::empty_other_histories},
        {"make it a voter", &World::give_survivor_a_vote},
        {"zabd recover", &World::recover_best_survivor},
        {"zabd restore", &World::restore_backup}};
    std::string said;
    for (int look = 0; look < 3; ++look) {  // a refusal may alternate with attempts to elect
        for (const auto* machine : members_)
            said += fmt::format("\n  {}: {}", number(machine->id()), machine->refusal());
        run_for(milliseconds(400));
    }
    if (std::ranges::all_of(members_, &Machine::serves)) return;
    stage_.trace.event("operator: reads{}", Message{said});
    for (const auto& [words, remedy] : kRemedies)
        if (said.contains(words) && (this->*remedy)()) return;
    violated("I-LIVE", "no refusal names a remedy:" + said);
}

/// Servers that have the data to go on by themselves must not ask for that.
void World::give_up_writes() {
    contenders_.excuse_losses(true);
    if (!mishandles_disks_) return;
    std::set<ServerId> intact;
    for (const auto* machine : members_)
        if (machine->stored().has_history && !machine->holds_copy()) intact.insert(machine->id());
    // Copies from before and after an earlier rollback have forked, so none of them is the newest.
    const auto has_copied_history = [](const Machine* one) {
        return one->holds_copy() && one->stored().has_history && !one->refusal().contains("has forked");
    };
    if (zab::Membership(lines_.voters()).has_quorum(intact) ||
        (!has_archive_ && std::ranges::all_of(members_, has_copied_history)))
        violated("I-LIVE", "the members ask for a recovery that they do not need");
}

bool World::start_members() {
    bool started = false;
    for (auto* machine : members_) {
        if (machine->server().up()) continue;
        start(*machine);
        started = started || machine->server().up();
    }
    return started;
}

bool World::correct_lines() {
    bool corrected = false;
    for (auto* machine : members_) {
        if (machine->runs_with(lines_)) continue;
        machine->edit(lines_);
        restart(*machine);
        corrected = corrected || machine->server().up();
    }
    return corrected;
}

bool World::stop_other_site() {
    if (members_ != standby_) return false;
    for (auto* machine : first_site_) machine->stop();
    for (auto* machine : standby_) restart(*machine);
    return true;
}

/// One that serves, or else the one with the newest data.
Machine& World::best_member() const {
    return *std::ranges::max(members_, {}, [](const Machine* machine) {
        const auto state = machine->stored();
        return std::tuple(machine->serves(), state.has_history, state.accepted_epoch);
    });
}

bool World::empty_other_histories() {
    const auto kept = zab::reported_id(best_member().stored());
    bool emptied = false;
    for (auto* machine : members_) {
        const auto state = machine->stored();
        const bool other_members =
            !state.members.empty() && zab::recorded_members(state.members).voters() != lines_.voters();
        if (state.has_history ? zab::reported_id(state) == kept : !other_members) continue;
        machine->stop();
        machine->empty();
        start(*machine);
        emptied = true;
    }
    return emptied;
}

bool World::give_survivor_a_vote() {
    lines_.servers.at(best_member().id()).observer = false;
    return correct_lines();
}

bool World::recover_best_survivor() {
    auto& survivor = best_member();
    if (!survivor.stored().has_history) return false;
    give_up_writes();
    for (const auto& step : recovery(members_, survivor, lines_)) step();
    return true;
}

bool World::restore_backup() {
    give_up_writes();
    auto from = backup_.value();
    for (auto* machine : members_) {
        machine->stop();
        machine->empty();
        machine->edit(lines_);
        machine->restore(from);
    }
    return start_members();
}

// --- running ---------------------------------------------------------------------------------------------------------

void World::start(Machine& machine) { machine.start(autocreate_); }

void World::restart(Machine& machine) {
    machine.stop();
    start(machine);
}

void World::partition() {
    const auto voters = lines_.voters();
    const auto shape = static_cast<Shape>(stage_.random.below(kShapes));
    stage_.trace.event("operator: works during a partition");
    stage_.faults.add(fault_of(shape));
    mesh_.heal();
    for (const auto& [from, to] : cuts_of(shape, {voters.begin(), voters.end()}, any_of(members_).id(), stage_.random))
        mesh_.cut(from, to);
}

/// With two voters at least: either of two may continue alone.
wire::EnsembleLines World::drawn_lines() {
    auto voters = members_;
    for (auto removed = stage_.random.below(voters.size() - 1); removed > 0; --removed)
        std::erase(voters, &any_of(voters));
    return lines_for(voters);
}

World::Machines World::leaders() {
    Machines found;
    for (auto& machine : machines_)
        if (machine.serves() && machine.server().status().leader == machine.id()) found.push_back(&machine);
    return found;
}

void World::run_for(Duration time) {
    run_until(time, [] { return false; });
}

bool World::run_until(Duration time, const std::function<bool()>& done) {
    for (const auto end = virtual_time() + time; !done();) {
        if (virtual_time() == end) return false;
        for (auto& machine : machines_) {
            if (stage_.random.coin()) contenders_.act(machine.server());
            if (stage_.random.per_mille(100)) archive_.add(machine.server());
        }
        stage_.run_to(std::min(end, virtual_time() + kBetweenRequests));
    }
    return true;
}

}  // namespace zabd::sim::careless
