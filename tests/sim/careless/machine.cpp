#include "tests/sim/careless/machine.hpp"

#include "tests/sim/origin.hpp"
#include "zab/configuration_tracker.hpp"

#include <algorithm>
#include <utility>

namespace zabd::sim::careless {

std::string Machine::refusal() const {
    if (server_->up()) return server_->core().inspect().zab().why_not_serving();
    return refused_ ? "put the server lines back, or use zabd recover" : "";
}

HardState Machine::stored() const {
    if (server_->up()) return server_->hard_state();
    auto state = server_->store().open().value().begin.hard_state;
    server_->store().close();
    return state;
}

bool Machine::runs_with(const wire::EnsembleLines& lines) const {
    return server_->up() && file_ == lines &&
           (!server_->member() || server_->options().zab.config_text == config_text_of(lines));
}

void Machine::edit(const wire::EnsembleLines& lines) {
    if (!lines.servers.contains(id())) return;
    stage_.trace.event("operator: gives server {} the voters {}", number(id()),
                       zab::voters_text(zab::Membership(lines.voters())));
    file_ = lines;
}

bool Machine::conflicts_with_stored_members(const zab::Options& options) const {
    const auto dynamic = options.reconfig_enabled ? std::optional(file_) : std::nullopt;
    return std::ranges::any_of(zab::recorded_lists(stored().members), [&](const auto& recorded) {
        return zab::members_conflict(recorded, {id(), options.membership, dynamic}) != zab::MembersConflict::kNone;
    });
}

void Machine::start(bool autocreate) {
    if (server_->up()) return;
    auto options = server_->options();
    options.zab.membership = zab::Membership(file_.voters(), file_.observers());
    options.zab.config_text = server_->member() ? config_text_of(file_) : "";
    options.zab.autocreate = autocreate;
    options.zab.evidence.set_aside = has_data_aside_ ? "zabd.old" : "";
    refused_ = conflicts_with_stored_members(options.zab);
    stage_.trace.event("operator: starts server {}{}", number(id()), refused_ ? ", which refuses" : "");
    if (refused_) return;
    server_->set_options(options);
    if (server_->start() != Start::kServing) violated("I-STOP", "a server does not start: " + server_->reason().where);
}

void Machine::stop() {
    if (!server_->up()) return;
    stage_.trace.event("operator: stops server {}", number(id()));
    stage_.faults.add(Fault::kKill);
    server_->kill();
}

void Machine::empty() {
    if (server_->up()) return;
    stage_.trace.event("operator: empties server {}", number(id()));
    stage_.faults.add(Fault::kAmnesia);
    ClusterSecret secret;
    for (auto& byte : secret) byte = static_cast<unsigned char>(stage_.random.next());
    server_->store().become({});
    server_->store().set_secret_of_new_disk(secret);
    server_->disk_was_lost(false);
}

void Machine::set_data_aside() {
    if (server_->up()) return;
    has_data_aside_ = has_data_aside_ || stored().has_history;
    empty();
}

void Machine::put_copy(const Store::Image& copy) {
    if (server_->up()) return;
    stage_.trace.event("operator: puts a file copy on server {}", number(id()));
    stage_.faults.add(Fault::kOldImage);
    server_->store().become(copy);
    if (!stage_.planted.is(Bug::kCopyUnrecognised)) server_->store().mark_as_copy();
    server_->disk_was_lost(false);
}

std::optional<Backup> Machine::read_data() {
    if (server_->up()) return std::nullopt;
    auto opened = server_->store().open().value();
    server_->store().close();
    const auto& state = opened.begin.hard_state;
    if (!state.has_history) return std::nullopt;
    return Backup{std::move(opened.checkpoint), std::move(opened.records), {.epoch_replaced = state.accepted_epoch}};
}

void Machine::recover() {
    auto data = read_data();
    if (!data) return;
    empty();
    restore(*data);
}

void Machine::restore(Backup& from) {
    if (server_->up() || stored().has_history) return;
    from.options.now = server_->now().wall;
    from.options.random = stage_.random.next();
    const auto state = replayed(from.checkpoint, from.records);
    const auto marks = backup::NewHistory::begin(*state, from.options).value().marks();
    stage_.trace.event("operator: begins history {} on server {}", history_text(marks.lineage.id), number(id()));
    from.options.id = marks.lineage.id;
    from.options.epoch = marks.accepted_epoch;
    server_->store().become({});
    server_->store().create(*state, marks);
}

}  // namespace zabd::sim::careless
