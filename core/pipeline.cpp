#include "core/pipeline.hpp"

#include "base/assert.hpp"
#include "core/tenant_txns.hpp"
#include "wire/txns.hpp"
#include "zab/history.hpp"
#include "znode/prefetch.hpp"

#include <algorithm>
#include <utility>
#include <variant>

namespace zabd::core {
namespace {

zab::Options with_callbacks(zab::Options options, Millis time, const session::Table& sessions) {
    options.zookeeper_delay = [&sessions, time] {
        return sessions.without_zookeeper_password() != 0 ? time : Millis(0);
    };
    if (options.enforces_tenants) options.adds_tenant = adds_tenant;
    return options;
}

void prefetch_for_transactions(const Unapplied& transactions, const znode::Tree& tree) {
    const auto& queue = transactions.queue();
    const auto count = std::min(queue.size(), znode::Prefetch::kPathsMax);
    if (count == 1) return;
    for (std::size_t i = 0; i < count; ++i) queue[i].txn.prefetch();
    znode::Prefetch nodes(tree);
    for (std::size_t i = 0; i < count; ++i) nodes.add_transaction(queue[i].txn.view());
    nodes.run();
}

}  // namespace

Pipeline::Pipeline(const Shared& shared, Recovered recovered, OnApplying on_applying, OnApplied on_applied,
                   OnOutput on_output)
    : options_(shared.options),
      work_(shared.work),
      meter_(shared.meter),
      log_times_(shared.log_times),
      machine_(options_, work_, shared.sessions,
               {std::move(recovered.state), std::move(recovered.sessions), recovered.zxid}, recovered.fresh),
      zab_(with_callbacks(options_.zab, rotation_time(options_), shared.sessions.table()),
           {.applied = recovered.zxid,
            .log_begin = recovered.log_begin,
            .hard_state = recovered.hard_state,
            .epoch_ends = std::move(recovered.epoch_ends)}),
      standalone_(options_.zab.standalone()),
      proposer_(options_, work_, machine_, shared.sessions, shared.memory_budget, [this] { return why_no_tenants(); }),
      on_applying_(std::move(on_applying)),
      on_applied_(std::move(on_applied)),
      on_output_(std::move(on_output)) {
    if (zab_.hard_state().mixed_since(machine_.zxid_applied())) machine_.accept_zookeeper_passwords();
}

// --- into the log ----------------------------------------------------------------------------------------------------

void Pipeline::submit(const Requester& requester, const Proposer::Operation& operation, Outputs& out) {
    const auto last = zab_.zxid_proposed();
    ZABD_ASSERT(proposer_.zxid_prepared() == last);
    const auto zxid = zab_.next_zxid();
    const auto changes_before = proposer_.overlay().size();
    const auto txn = proposer_.prepare(requester, operation, {.zxid = zxid, .mixed = zab_.hard_state().mixed()}, out);
    meter_.prepared(proposer_.overlay().size() - changes_before);
    if (standalone_ && zxid.epoch() != last.epoch())
        out.items.emplace_back(Event{Event::Kind::kEpochAdvanced, SessionId::kNone, zxid, {}});
    step_zab(zab::Submit{zxid, txn}, out);
}

std::string Pipeline::why_no_tenants() const {
    // While there are tenants, only members that enforce them serve.
    if (!machine_.state().tenants.empty() || !options_.zab.enforces_tenants) return {};
    return zab_.why_no_tenants(!awaits_first_tenants());
}

bool Pipeline::awaits_first_tenants() const {
    constexpr std::size_t kBuiltInNodes = 4;
    return !options_.first_tenants.empty() && machine_.state().tree.node_count() == kBuiltInNodes;
}

void Pipeline::report_tenants(bool begins, Outputs& out) {
    const auto& tenants = machine_.state().tenants;
    const bool any = !tenants.empty();
    if (!begins && any == tenants_reported_ && any == zab_.hard_state().has_tenants) return;
    if (!options_.zab.enforces_tenants || (!any && tenants.removed_at() > zab_.zxid_durable())) return;
    tenants_reported_ = any;
    step_zab(zab::TenantsApplied{machine_.zxid_applied(), any}, out);
}

void Pipeline::on(const LogSpaceLeft& space, Outputs& out) {
    const bool was_short = proposer_.log_space().is_short();
    proposer_.on(space);
    if (proposer_.log_space().is_short() != was_short) step_zab(zab::LogSpaceLow{!was_short}, out);
}

// --- from the log to the tree ----------------------------------------------------------------------------------------

void Pipeline::on(const LogRecovered& recovered, Outputs& out) {
    step_zab(zab::Logged{recovered.zxid, recovered.txn}, out);
    if (machine_.images().has_many()) put_checkpoint(out);
}

void Pipeline::on(const LogDurable& durable, Outputs& out) {
    log_reports_delayed_ = false;
    log_times_.durable(durable.up_to, now_);
    meter_.durable(durable.up_to, zab::records_between(zab_.zxid_durable(), zab_.zxid_proposed()));
    step_zab(durable, out);
    unlogged_.release(zab_.zxid_durable(), out);
}

void Pipeline::step_zab(const zab::Input& input, Outputs& out) {
    if (abandoned_) return;
    zab_.step(now_, input, zab_outputs_);
    if (!executing_ && !zab_outputs_.empty()) execute_all(!has_unapplied(), out);
}

void Pipeline::run_deferred(Outputs& out) {
    if (pace_ == Pace::kOnePerStep && machine_.is_consistent()) work_.grant(1);
    execute_all(true, out);
}

/// Applies queued transactions only if `may_apply`, because other callers may be in the middle of a client's request.
void Pipeline::execute_all(bool may_apply, Outputs& out) {
    ZABD_ASSERT(!executing_);
    executing_ = true;
    for (std::size_t next = 0;;) {
        for (; next < zab_outputs_.size(); ++next) {
            auto* committed = std::get_if<zab::Deliver>(&zab_outputs_[next]);
            if (!committed) break;
            ZABD_ASSERT(committed->zxid <= zab_.zxid_committed());
            if (machine_.evicted()) continue;
            const auto mode =
                committed->zxid <= zab_.hard_state().fuzzy_until ? znode::ApplyMode::kFuzzy : znode::ApplyMode::kExact;
            meter_.committed(committed->zxid, !has_unapplied());
            unapplied_.push({committed->zxid, std::move(committed->txn), mode});
        }
        if (may_apply) apply_while_work_is_left(out);
        if (next < zab_outputs_.size()) {
            if (std::holds_alternative<zab::Deliver>(zab_outputs_[next])) continue;
            auto output = std::move(zab_outputs_[next++]);
            execute(std::move(output), out);
        } else if (std::exchange(deliveries_held_, has_unapplied()) != has_unapplied()) {
            zab_.step(now_, zab::HoldDeliveries{deliveries_held_}, zab_outputs_);
        } else {
            break;
        }
    }
    zab_outputs_.clear();
    executing_ = false;
}

void Pipeline::execute(zab::Output&& output, Outputs& out) {
    if (auto* append_to_log = std::get_if<AppendToLog>(&output)) {
        log_times_.logged(append_to_log->zxid, now_);
        meter_.logged();
        if (meter_.wants_sample() && zab_.serving())
            meter_.sample(append_to_log->zxid, append_to_log->txn.view(), zab_.role() != zab::Role::kLeading);
        if (zab_.serving() && zab_.role() == zab::Role::kFollowing) meter_.proposal_received();
        out.items.emplace_back(std::move(*append_to_log));
    } else if (auto* role = std::get_if<zab::RoleChanged>(&output)) {
        ZABD_ASSERT(!role->serving || !machine_.evicted());
        unapplied_.drop_role();
        meter_.drop_sample();
        if (role->serving && has_unapplied()) return unapplied_.defer(std::move(*role));
        on_output_(std::move(output), out);
    } else if (const auto* truncate = std::get_if<TruncateLog>(&output)) {
        log_times_.truncated(truncate->up_to);
        out.items.emplace_back(*truncate);
    } else if (const auto* read = std::get_if<ReadLog>(&output)) {
        out.items.emplace_back(*read);
    } else if (const auto* save = std::get_if<SaveHardState>(&output)) {
        if (save->state.mixed()) machine_.accept_zookeeper_passwords();
        out.items.emplace_back(*save);
    } else {
        on_output_(std::move(output), out);
    }
}

bool Pipeline::can_apply() const {
    const auto learns = [this] { return zab_.role() == zab::Role::kFollowing || zab_.role() == zab::Role::kObserving; };
    return has_unapplied() && !(log_reports_delayed_ && machine_.is_consistent() && learns());
}

void Pipeline::apply_while_work_is_left(Outputs& out) {
    if (!has_unapplied()) return;
    meter_.begin_run(unapplied_.queue().size());
    while (can_apply() && (pace_ != Pace::kNone || !machine_.is_consistent()) &&
           work_.may_continue(WorkKind::kTransactions)) {
        if (prefetched_ == 0) {
            prefetch_for_transactions(unapplied_, machine_.state().tree);
            prefetched_ = std::min(unapplied_.queue().size(), znode::Prefetch::kPathsMax);
        }
        --prefetched_;
        apply_next(out);
    }
    meter_.end_run();
}

void Pipeline::make_consistent(Outputs& out) {
    if (machine_.is_consistent()) return;
    const bool nested = std::exchange(executing_, true);
    while (!machine_.is_consistent()) apply_next(out);
    executing_ = nested;
    if (!nested) execute_all(false, out);
}

void Pipeline::apply_next(Outputs& out) {
    ZABD_ASSERT(executing_);  // so the callbacks cannot make this apply another one
    if (const auto& next = unapplied_.queue().front(); machine_.is_consistent()) {
        if (next.zxid > zab_.zxid_durable())
            unlogged_.add(next.zxid, {machine_.zxid_applied(), machine_.state().tree.digest()});
        on_applying_(next.txn.view(), out);
    }
    const auto applied = machine_.apply(unapplied_.queue().front(), zab_.hard_state(), out);
    if (!applied.complete) return on_applied_(applied, out);
    log_times_.applied(applied.header.zxid);
    proposer_.applied(applied.header);
    on_applied_(applied, out);
    ZABD_ASSERT(machine_.zxid_applied() == applied.header.zxid);
    unapplied_.pop();  // only now: the changes point into its bytes
    if (auto role = unapplied_.take_role_if_due()) on_output_(std::move(*role), out);
}

// --- the state and the checkpoint ------------------------------------------------------------------------------------

void Pipeline::set_config(WallTime time) {
    const auto members = zab_.members().in_force();
    if (members.version() > std::max(machine_.zxid_applied(), start_of(zab_.hard_state().current_epoch)))
        return;  // their transaction is still to be applied
    machine_.set_config(members.text, time);
}

DigestSample Pipeline::durable_state() const {
    return unlogged_.last_durable_state().value_or(DigestSample{machine_.zxid_applied(), machine_.stats().digest});
}

void Pipeline::put_checkpoint(Outputs& out) {
    if (auto images = machine_.take_images(now_)) unlogged_.hold(std::move(*images));
    unlogged_.release(zab_.zxid_durable(), out);
}

void Pipeline::put_checkpoint_if_due(Outputs& out) {
    const auto& images = machine_.images();
    if (now_ - images.taken_at() >= options_.image_interval || images.has_many()) put_checkpoint(out);
}

void Pipeline::begin_replacement(Replacement replacement, Outputs& out) {
    while (has_unapplied()) apply_next(out);
    unlogged_ = {};
    machine_.begin_replacement(std::move(replacement), out);
}

void Pipeline::evict_tree() {
    ZABD_ASSERT(!executing_);
    while (has_unapplied()) unapplied_.pop();
    proposer_.discard();
    machine_.evict_tree();
}

void Pipeline::finish_replacement() {
    ZABD_ASSERT(!has_unapplied());
    proposer_.discard();
    machine_.finish_replacement();
    log_reports_delayed_ = false;
    log_times_.clear();
    if (zab_.hard_state().mixed()) machine_.accept_zookeeper_passwords();
}

void Pipeline::check_invariants() const {
    machine_.check_invariants();
    proposer_.check_invariants();
    ZABD_ASSERT(proposer_.in_flight().size() <= zab_.in_flight() + unapplied_.queue().size());
    ZABD_ASSERT(machine_.is_consistent() || has_unapplied());
    if (machine_.awaits_replacement()) return;
    ZABD_ASSERT(machine_.zxid_applied() <= zab_.zxid_committed());
    ZABD_ASSERT(durable_state().zxid <= zab_.zxid_durable());
    ZABD_ASSERT(unlogged_.empty() || zab_.role() != zab::Role::kLeading);
    ZABD_ASSERT(proposer_.zxid_prepared() <= zab_.zxid_proposed());
}

}  // namespace zabd::core
