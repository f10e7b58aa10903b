// The careless operator's slips with disks and machines. All servers have default settings.
#include "tests/sim/careless/world.hpp"
#include "tests/sim/operator.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace zabd::sim::careless {

void World::mishandle_disks() {
    auto& random = stage_.random;
    for (auto* machine : members_) machine->stop();
    backup_ = best_member().read_data();
    take_copies();
    start_members();
    settle();
    for (auto slips = random.between(1, 4); slips > 0; --slips) {
        take_copies();
        run_for(random.between(Duration(0), seconds(5)));
        random.per_mille(850) ? damage_disks() : start_unlisted();
        settle();
    }
    if (has_archive_ && random.coin()) replace_machines();
}

void World::take_copies() {
    stage_.trace.event("operator: copies the files of all members");
    auto& copies = copies_.emplace_back();
    for (auto* machine : members_) copies.emplace(machine->id(), machine->server().store().image());
}

/// Some members miss the last writes, and stay away while the others start.
void World::damage_disks() {
    auto& random = stage_.random;
    if (members_.size() > 1 && random.per_mille(300)) partition();
    for (auto* machine : members_)
        if (random.per_mille(250)) machine->stop();
    run_for(random.between(Duration(0), seconds(3)));
    constexpr std::uint64_t kDamaged[] = {300, 600, 1000}, kCopied[] = {0, 500, 1000};
    const auto damaged_per_mille = random.pick(kDamaged);
    const auto copied_per_mille = random.pick(kCopied);
    Steps steps, starts;
    for (auto* machine : members_) {
        if (random.per_mille(750)) starts.emplace_back([=, this] { start(*machine); });
        const bool damaged = random.per_mille(damaged_per_mille);
        if (damaged || random.coin()) steps.emplace_back([=] { machine->stop(); });
        if (damaged && random.per_mille(copied_per_mille)) {
            steps.emplace_back([=, this, age = random.below(copies_.size())] { put_copy(*machine, age); });
        } else if (damaged) {
            steps.emplace_back([=, this, sets_aside = random.coin()] { lose_disk(*machine, sets_aside); });
        }
    }
    steps.insert(steps.end(), starts.begin(), starts.end());
    follow_carelessly(std::move(steps));
    run_for(random.between(Duration(0), seconds(20)));
    mesh_.heal();
}

void World::put_copy(Machine& machine, std::size_t age) {
    const auto& source = stage_.random.per_mille(800) ? machine : any_of(members_);
    machine.put_copy(copies_[age].at(source.id()));
    if ((members_.size() == 1 && !machine.server().up()) || std::ranges::all_of(members_, &Machine::holds_copy))
        contenders_.excuse_losses(true);
}

/// Without an archive, no server could know of data that have vanished from all machines.
void World::lose_disk(Machine& machine, bool sets_aside) {
    const bool is_last = std::ranges::none_of(
        members_, [&](const Machine* other) { return other != &machine && other->stored().current_epoch != 0; });
    sets_aside || (is_last && !has_archive_) ? machine.set_data_aside() : machine.empty();
}

void World::replace_machines() {
    stage_.trace.event("operator: all machines lose power, and new ones replace them");
    for (auto* machine : first_site_) machine->server().cut_power();
    members_ = replacements_;
    lines_ = lines_for(replacements_);
    restore_backup();
    settle();
    stage_.trace.event("operator: the former machines boot again");
    for (auto* machine : first_site_) start(*machine);
    if (run_until(seconds(20), [&] { return std::ranges::any_of(first_site_, &Machine::serves); }))
        violated("I-FENCE", "a replaced machine serves again");
}

/// Its zoo.cfg is a member's, with one more line.
void World::start_unlisted() {
    auto lines = lines_;
    lines.servers[unlisted_->id()] = line_of(unlisted_->id(), stage_.random.coin());
    unlisted_->edit(lines);
    start(*unlisted_);
    for (int elections = 0; elections < 2; ++elections) {
        if (run_until(seconds(8), [&] { return unlisted_->server().zxid_durable() != Zxid{}; }))
            violated("I-LEAK", fmt::format("server {} is no member, but has got data", number(unlisted_->id())));
        for (auto* leader : leaders()) restart(*leader);
    }
    unlisted_->stop();
    unlisted_->empty();
}

}  // namespace zabd::sim::careless
