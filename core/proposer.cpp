#include "core/proposer.hpp"

#include "base/assert.hpp"
#include "core/access_refusal.hpp"
#include "wire/txn_dialect.hpp"

#include <utility>

namespace zabd::core {
namespace {

znode::WriteContext write_context(const Requester& requester, Zxid zxid) {
    return {requester.session, requester.xid, zxid, requester.time, requester.identities};
}

}  // namespace

Proposer::Proposer(const Options& options, Work& work, const StateMachine& machine, session::Tracker& sessions,
                   const StateMemoryBudget& memory_budget, znode::TenantObjection objection)
    : options_(options),
      work_(work),
      machine_(machine),
      sessions_(sessions),
      memory_budget_(memory_budget),
      preparer_(machine.state(), options.prepare, std::move(objection)),
      log_space_(options.log_reserve_bytes) {}

// --- transactions ----------------------------------------------------------------------------------------------------

std::string_view Proposer::prepare(const Requester& requester, const Operation& operation, Next next, Outputs& out) {
    ZABD_ASSERT(may_prepare());
    ZABD_ASSERT(follows(zxid_prepared(), next.zxid));
    txn_.clear();
    Proposals::Proposal proposal{.zxid = next.zxid};
    if (const auto* write = std::get_if<Write>(&operation)) {
        proposal = prepare_write(requester, *write, next, out);
    } else if (const auto* reconfig = std::get_if<Reconfig>(&operation)) {
        preparer_.prepare_reconfig(reconfig->members, write_context(requester, next.zxid), txn_);
    } else if (const auto* refusal = std::get_if<Refusal>(&operation)) {
        preparer_.prepare_error(refusal->error, write_context(requester, next.zxid), txn_);
    } else if (const auto* create = std::get_if<CreateSession>(&operation)) {
        sessions_.propose_open(requester.session);
        const auto timeout_ms = static_cast<std::int32_t>(create->timeout.count());
        preparer_.prepare_create_session(timeout_ms, write_context(requester, next.zxid), txn_);
    } else {
        ZABD_ASSERT(std::holds_alternative<CloseSession>(operation));
        sessions_.propose_close(requester.session);
        proposal.opaque = !prepare_close_session(requester, next);
    }
    proposal.log_bytes = txn_.size() + options_.log_overhead_bytes_max;
    in_flight_.add(proposal);
    ++count_;
    work_.add(2 * Work::kItem + Work::of_bytes(txn_.size()));
    return txn_;
}

Proposals::Proposal Proposer::prepare_write(const Requester& requester, const Write& write, Next next, Outputs& out) {
    auto context = write_context(requester, next.zxid);
    const auto state_bytes = machine_.memory_bytes() + in_flight_.growth_bytes();
    context.growth_bytes_max = memory_budget_.left(state_bytes);
    context.memory_exhausted = state_bytes >= memory_budget_.capacity();
    context.mixed = next.mixed;
    context.gate = requester.gate;
    context.file_tokens = &file_tokens_;
    if (next.mixed) context.txn_bytes_max = options_.zab.zookeeper.txn_bytes_max;
    auto prepared = preparer_.prepare(write.op, write.body, context, txn_);
    if (prepared.refused)
        out.items.emplace_back(refusal_event(
            machine_, options_, {requester.session, requester.identities, *prepared.refused, prepared.path}));
    if (!prepared.record_fault.empty())
        out.items.emplace_back(Event{Event::Kind::kWarning, requester.session, machine_.zxid_applied(),
                                     "refused the record " + prepared.path + ": " + prepared.record_fault});
    if (prepared.limit)
        out.items.emplace_back(
            LimitHit{*prepared.limit, requester.session, requester.address(), std::move(prepared.path)});
    return {.zxid = next.zxid, .growth_bytes = prepared.growth_bytes, .opaque = prepared.changes_access};
}

/// A list of many ephemerals would take long to make, to send and to log. Without it each server finds them itself, and
/// the overlay does not know that they go. So the next proposal waits for this one, as its result would have to anyway.
bool Proposer::prepare_close_session(const Requester& requester, Next next) {
    const auto context = write_context(requester, next.zxid);
    if (!lists_ephemerals(requester.session, next.mixed)) {
        znode::Preparer::prepare_unlisted_close(context, txn_);
        return false;
    }
    preparer_.prepare_close_session(context, txn_);
    return true;
}

/// ZooKeeper servers get the list whenever they can take it: they need it to replay their fuzzy snapshots exactly.
bool Proposer::lists_ephemerals(SessionId session, bool mixed) const {
    const auto usage = overlay().ephemeral_usage_of(session);
    if (machine_.fits_one_slice(usage)) return true;
    return mixed && std::cmp_less(usage.path_bytes + 4 * usage.count, wire::kZookeeperTxnBytesMax);
}

void Proposer::applied(const wire::TxnHeader& header) {
    ZABD_ASSERT(header.zxid == machine_.zxid_applied());
    preparer_.applied(header.zxid);
    in_flight_.applied(header.zxid);
}

void Proposer::discard() {
    preparer_.discard();
    sessions_.discard_proposals();
    in_flight_ = {};
}

// --- disk space ------------------------------------------------------------------------------------------------------

bool Proposer::has_log_space(LogUse use, std::uint64_t txn_bytes) const {
    return log_space_.fits(in_flight_.log_bytes() + txn_bytes + options_.log_overhead_bytes_max, use);
}

void Proposer::check_invariants() const {
    ZABD_ASSERT(zxid_prepared() >= machine_.zxid_applied());
    sessions_.check_invariants(in_flight_.size());
}

}  // namespace zabd::core
