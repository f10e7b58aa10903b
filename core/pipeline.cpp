#include "core/pipeline.hpp"

#include "base/assert.hpp"
#include "base/text.hpp"
#include "core/look_ahead.hpp"
#include "wire/txn_dialect.hpp"
#include "znode/path.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace zabd::core {
namespace {

constexpr std::uint64_t kLogBytesPerImages = 16 << 20;
constexpr std::uint64_t kSessionBytes = 256;  // in memory, in all tables together

zab::Options zab_options(const Options& options, const session::Table& sessions) {
    return {.self = options.server,
            .membership = options.membership,
            .config_text = options.config_text,
            .may_form_ensemble = options.may_form_ensemble,
            .tick = options.tick,
            .init_limit = options.init_limit,
            .sync_limit = options.sync_limit,
            .silence = options.silence,
            .counter_max = options.counter_max,
            .window_bytes_max = options.window_bytes_max,
            .zookeeper_delay =
                [&sessions, time = renewal_time(options)] {
                    return sessions.without_zookeeper_password() != 0 ? time : Millis(0);
                },
            .reconfigurable = options.reconfig_enabled && !options.config_text.empty(),
            .standalone_enabled = options.standalone_enabled,
            .multi_address = options.multi_address,
            .zookeeper = options.zookeeper,
            .priority = options.leader_priority,
            .repairs = options.repairs,
            .repaired_at = options.repaired_at};
}

}  // namespace

Pipeline::Pipeline(const Options& options, Work& work, Recovered recovered, OnApplied on_applied, OnOutput on_output)
    : options_(options),
      work_(work),
      state_(std::move(recovered.state)),
      sessions_(std::move(recovered.sessions)),
      zab_(zab_options(options, sessions_), {.applied = recovered.zxid,
                                             .log_begin = recovered.log_begin,
                                             .hard_state = recovered.hard_state,
                                             .epoch_ends = std::move(recovered.epoch_ends)}),
      alone_(zab_options(options, sessions_).alone()),
      preparer_(state_, options.prepare),
      on_applied_(std::move(on_applied)),
      on_output_(std::move(on_output)),
      zxid_applied_(recovered.zxid),
      log_space_(options.log_reserve_bytes),
      state_room_(options.server, options.state_bytes_max),
      compaction_(options.compaction_bytes_min) {
    if (recovered.fresh) images_ = state_.images();
    if (zab_.hard_state().mixed_since(zxid_applied_)) accept_zookeeper_passwords();
}

bool Pipeline::accepts(SessionId session) const { return knows(session) && !in_flight_.closing.contains(session); }

bool Pipeline::knows(SessionId session) const {
    return sessions_.is_open(session) || in_flight_.opening.contains(session);
}

// --- proposals -------------------------------------------------------------------------------------------------------

void Pipeline::submit(const Asker& asker, wire::OpCode op, std::string_view body, Outputs& out) {
    auto context = begin_txn(asker);
    context.room_bytes = state_room_.left(state_bytes() + in_flight_.growth_bytes());
    if (zab_.hard_state().mixed()) context.txn_bytes_max = options_.zookeeper.txn_bytes_max;
    auto prepared = preparer_.prepare(op, body, context, txn_);
    if (op == wire::OpCode::kMulti) work_.add(body.size());  // an operation takes about as many units as it has bytes
    if (prepared.limit)
        out.items.emplace_back(LimitHit{*prepared.limit, asker.session, asker.address(), std::move(prepared.path)});
    propose(out, {.growth_bytes = prepared.growth_bytes});
}

void Pipeline::submit_reconfig(const Asker& asker, std::string_view members, Outputs& out) {
    preparer_.prepare_reconfig(members, begin_txn(asker), txn_);
    propose(out);
}

void Pipeline::submit_error(const Asker& asker, wire::ErrorCode error, Outputs& out) {
    preparer_.prepare_error(error, begin_txn(asker), txn_);
    propose(out);
}

void Pipeline::submit_create_session(const Asker& asker, Millis timeout, Outputs& out) {
    in_flight_.opening.insert(asker.session);
    preparer_.prepare_create_session(static_cast<std::int32_t>(timeout.count()), begin_txn(asker), txn_);
    propose(out);
}

/// A list of many ephemerals would take long to make, to send and to log. Without it each server finds them itself, and
/// the overlay does not know that they go. So the next proposal waits for this one, as its result would have to anyway.
void Pipeline::submit_close_session(const Asker& asker, Outputs& out) {
    in_flight_.closing.insert(asker.session);
    const auto context = begin_txn(asker);
    if (!lists_ephemerals(asker.session)) {
        znode::Preparer::prepare_unlisted_close(context, txn_);
        return propose(out, {.unlisted = true});
    }
    work_.add(2 * Work::kNodeChanged * static_cast<std::uint64_t>(overlay().ephemeral_usage_of(asker.session).count));
    preparer_.prepare_close_session(context, txn_);
    propose(out);
}

/// ZooKeeper servers get the list whenever they can take it: they need it to replay their fuzzy snapshots exactly.
bool Pipeline::lists_ephemerals(SessionId session) const {
    const auto usage = overlay().ephemeral_usage_of(session);
    if (std::cmp_less_equal(usage.count, nodes_per_slice())) return true;
    return zab_.hard_state().mixed() && std::cmp_less(usage.path_bytes + 4 * usage.count, wire::kZookeeperTxnBytesMax);
}

znode::WriteContext Pipeline::begin_txn(const Asker& asker) {
    ZABD_ASSERT(may_prepare());
    txn_.clear();
    return {asker.session, asker.xid, zab_.next_zxid(), asker.time, asker.identities};
}

void Pipeline::propose(Outputs& out, Proposals::Proposal proposal) {
    const auto zxid = zab_.next_zxid();
    if (alone_ && zxid.epoch() != zab_.zxid_proposed().epoch())
        out.items.emplace_back(Event{Event::Kind::kEpochAdvanced, SessionId::kNone, zxid, {}});
    proposal.zxid = zxid;
    proposal.log_bytes = txn_.size() + options_.log_overhead_bytes_max;
    in_flight_.add(proposal);
    ++proposals_;
    work_.add(Work::kTransaction + Work::of_bytes(txn_.size()));
    step_zab(zab::Submit{zxid, txn_}, out);
}

void Pipeline::discard_proposals() {
    preparer_.discard();
    in_flight_ = {};
}

void Pipeline::on(const LogRoom& room, Outputs& out) {
    const bool was_short = log_space_.is_short();
    log_space_.on(room);
    if (log_space_.is_short() != was_short) step_zab(zab::LogShort{!was_short}, out);
}

bool Pipeline::has_room(LogUse use, std::uint64_t txn_bytes) const {
    return log_space_.fits(in_flight_.log_bytes() + txn_bytes + options_.log_overhead_bytes_max, use);
}

// --- from the log to the tree ----------------------------------------------------------------------------------------

void Pipeline::on(const LogRecovered& recovered, Outputs& out) {
    step_zab(zab::Logged{recovered.zxid, recovered.txn}, out);
    if (many_changes_wait()) put_checkpoint(out);
}

void Pipeline::step_zab(const zab::Input& input, Outputs& out) {
    zab_.step(now_, input, zab_outputs_);
    if (!carrying_out_ && !zab_outputs_.empty()) carry_out_all(!is_behind(), out);
}

void Pipeline::go_on(Outputs& out) {
    if (pace_ == Pace::kOnePerStep && is_whole()) work_.grant(1);
    carry_out_all(true, out);
}

/// Transactions that wait are not applied in just any call: the caller may be in the middle of a client's request.
void Pipeline::carry_out_all(bool may_apply, Outputs& out) {
    ZABD_ASSERT(!carrying_out_);
    carrying_out_ = true;
    for (std::size_t next = 0;;) {
        for (; next < zab_outputs_.size(); ++next) {
            auto* committed = std::get_if<zab::Deliver>(&zab_outputs_[next]);
            if (!committed) break;
            ZABD_ASSERT(committed->zxid <= zab_.zxid_committed());
            const auto fit = committed->zxid <= zab_.hard_state().fuzzy_until ? znode::Fit::kFuzzy : znode::Fit::kExact;
            unapplied_.push({committed->zxid, std::move(committed->txn), fit});
        }
        if (may_apply) apply_while_work_is_left(out);
        if (next < zab_outputs_.size()) {
            if (std::holds_alternative<zab::Deliver>(zab_outputs_[next])) continue;
            auto output = std::move(zab_outputs_[next++]);
            carry_out(std::move(output), out);
        } else if (std::exchange(deliveries_held_, is_behind()) != is_behind()) {
            zab_.step(now_, zab::HoldDeliveries{deliveries_held_}, zab_outputs_);
        } else {
            break;
        }
    }
    zab_outputs_.clear();
    carrying_out_ = false;
}

void Pipeline::carry_out(zab::Output&& output, Outputs& out) {
    if (auto* append_to_log = std::get_if<AppendToLog>(&output)) {
        times_.push_back({append_to_log->zxid, now_, now_});
        if (zab_.serving() && zab_.role() == zab::Role::kFollowing) ++proposals_received_;
        out.items.emplace_back(std::move(*append_to_log));
    } else if (auto* role = std::get_if<zab::RoleChanged>(&output)) {
        unapplied_.drop_role();
        if (role->serving && is_behind()) return unapplied_.defer(std::move(*role));
        on_output_(std::move(output), out);
    } else if (const auto* truncate = std::get_if<TruncateLog>(&output)) {
        while (!times_.empty() && times_.back().zxid > truncate->up_to) times_.pop_back();
        durable_times_ = std::min(durable_times_, times_.size());
        out.items.emplace_back(*truncate);
    } else if (const auto* read = std::get_if<ReadLog>(&output)) {
        out.items.emplace_back(*read);
    } else if (const auto* save = std::get_if<SaveHardState>(&output)) {
        if (save->state.mixed()) accept_zookeeper_passwords();
        out.items.emplace_back(*save);
    } else {
        on_output_(std::move(output), out);
    }
}

void Pipeline::apply_while_work_is_left(Outputs& out) {
    for (std::size_t count = 0; is_behind() && work_.left() && (pace_ != Pace::kNone || !is_whole()); ++count) {
        if (count % znode::Prefetch::kPathsMax == 0) prefetch_for_transactions(unapplied_, state_.tree);
        apply_next(out);
    }
}

void Pipeline::make_whole(Outputs& out) {
    if (is_whole()) return;
    const bool nested = std::exchange(carrying_out_, true);
    while (!is_whole()) apply_next(out);
    carrying_out_ = nested;
    if (!nested) carry_out_all(false, out);
}

std::size_t Pipeline::nodes_per_slice() const {
    return std::max<std::size_t>(options_.work_per_step / Work::kNodeChanged / 5, 1);
}

void Pipeline::apply_next(Outputs& out) {
    if (ending_) return apply_slice(out);
    const auto& committed = unapplied_.queue().front();
    wire::Decoder in(committed.txn.view());
    wire::TxnHeader header;
    wire::decode(in, header);
    ZABD_ASSERT(!in.failed() && header.zxid == committed.zxid);
    ZABD_ASSERT(header.zxid > zxid_applied_);
    if (header.type == wire::OpCode::kCloseSession && committed.fit == znode::Fit::kExact) {
        if (const auto nodes = state_.tree.ephemeral_count_of(header.session); nodes > nodes_per_slice()) {
            ending_.emplace(znode::SessionEnd(header, in.rest(), state_), figures());
            images_.nodes.reserve(images_.nodes.size() + changed_nodes_.size() + 2 * nodes);
            return apply_slice(out);
        }
    }
    if (!znode::apply(header, in.rest(), state_, changes_, committed.fit))
        fatal("cannot decode transaction " + hex(header.zxid) + ": was it written by a newer version?");
    collect_images();
    apply_to_sessions(header, in.rest());
    finish_txn(header, out);
}

/// The images are made slice by slice too, and go to the checkpoint together.
void Pipeline::apply_slice(Outputs& out) {
    const auto header = ending_->slices.header();
    const bool last = ending_->slices.apply_slice(state_, changes_, nodes_per_slice());
    collect_images();
    changed_nodes_.take(state_.tree, images_.nodes);
    if (!last) return on_applied_({.header = header, .before = zxid_applied_, .whole = false}, out);
    ending_.reset();
    apply_to_sessions(header, {});
    finish_txn(header, out);
}

/// The first of unapplied_ is in the state now.
void Pipeline::finish_txn(const wire::TxnHeader& header, Outputs& out) {
    const auto& committed = unapplied_.queue().front();
    const bool exact = committed.fit == znode::Fit::kExact;
    const auto before = std::exchange(zxid_applied_, header.zxid);
    work_.add(Work::kTransaction + Work::of_bytes(committed.txn.size()));
    images_.log_bytes += committed.txn.size();
    finish_times(header.zxid);
    preparer_.applied(header.zxid);
    in_flight_.applied(header.zxid);
    const DigestSample digest{header.zxid, state_.tree.digest()};
    if (exact) digests_.sample(digest);
    if (exact && zab_.hard_state().mixed()) digests_.compare(digest, committed.txn.view(), out);
    on_applied_({.header = header, .before = before, .exact = exact}, out);
    unapplied_.pop();  // only now: the changes point into its bytes
    if (auto role = unapplied_.take_role_if_due()) on_output_(std::move(*role), out);
}

void Pipeline::on_durable(Zxid up_to) {
    for (; durable_times_ < times_.size() && times_[durable_times_].zxid <= up_to; ++durable_times_)
        times_[durable_times_].durable = now_;
}

void Pipeline::finish_times(Zxid applied) {
    while (!times_.empty() && times_.front().zxid <= applied) {
        times_of_applied_ = times_.pop_front();
        if (durable_times_ != 0) --durable_times_;
    }
    ZABD_ASSERT(durable_times_ <= times_.size());
}

void Pipeline::apply_to_sessions(const wire::TxnHeader& header, std::string_view body) {
    if (header.type == wire::OpCode::kCreateSession) {
        const auto created = wire::decoded<wire::CreateSessionTxn>(body);
        ZABD_ASSERT(created);
        const bool zookeeper = zab_.hard_state().mixed_since(header.zxid);
        // A fuzzy snapshot may hold it already, and a ZooKeeper leader may upgrade a local session twice.
        if (sessions_.is_open(header.session)) sessions_.close(header.session);
        sessions_.open(header.session, Millis(created->timeout_ms), zookeeper);
        in_flight_.opening.erase(header.session);
        images_.sessions.push_back(SessionImage::open(header.session, created->timeout_ms, zookeeper));
    } else if (header.type == wire::OpCode::kCloseSession) {
        sessions_.close(header.session);
        in_flight_.closing.erase(header.session);
        images_.sessions.push_back({header.session, std::nullopt});
    }
}

/// A ZooKeeper server knows no other passwords. Sessions that are open while one is a member keep them until they end.
void Pipeline::accept_zookeeper_passwords() {
    if (sessions_.without_zookeeper_password() == 0) return;
    sessions_.accept_zookeeper_passwords();
    for (const auto& [session, timeout] : sessions_.all())
        images_.sessions.push_back(SessionImage::open(session, static_cast<std::int32_t>(timeout.count()), true));
    images_due_ = true;
}

// --- memory ----------------------------------------------------------------------------------------------------------

std::uint64_t Pipeline::state_bytes() const { return state_.memory_bytes() + sessions_.size() * kSessionBytes; }

void Pipeline::look_after_memory(Outputs& out) {
    constexpr Millis kPause{20};
    // Nodes can move only while no change of theirs waits for its image.
    const bool due = now_ >= memory_due_ && is_whole() && changed_nodes_.size() == 0;
    if (!due) return;
    memory_due_ = now_ + kPause;
    state_room_.follow(zab_);
    state_room_.warn_if_short(state_bytes(), out);
    if (compaction_.due(state_.tree) && compaction_.advance(state_.tree, 4 * nodes_per_slice()))
        out.items.emplace_back(Event{Event::Kind::kCompacted, SessionId::kNone, zxid_applied_, {}});
}

// --- figures and the checkpoint --------------------------------------------------------------------------------------

TreeFigures Pipeline::figures() const {
    const auto& tree = state_.tree;
    if (ending_) return ending_->before;
    return {tree.node_count(), tree.ephemeral_count(), tree.approximate_bytes(), tree.digest()};
}

void Pipeline::collect_images() {
    work_.add(Work::kNodeChanged * changes_.nodes.size() / 2);  // a node that comes or goes is there with its parent
    for (const auto& change : changes_.nodes) changed_nodes_.add(change);
    std::ranges::move(changes_.acls, std::back_inserter(images_.acls));
    images_due_ = true;
}

bool Pipeline::many_changes_wait() const {
    return changed_nodes_.size() >= kImagesPerOutput || images_.log_bytes >= kLogBytesPerImages;
}

void Pipeline::put_checkpoint_if_due(Outputs& out) {
    if (now_ - images_put_at_ >= options_.image_interval || many_changes_wait()) put_checkpoint(out);
}

void Pipeline::put_checkpoint(Outputs& out) {
    if (replacement_ || !is_whole() || !std::exchange(images_due_, false)) return;
    images_.zxid = zxid_applied_;
    images_.digest = state_.tree.digest();
    images_.next_node = state_.tree.next_id();
    changed_nodes_.take(state_.tree, images_.nodes);
    out.items.emplace_back(PutCheckpoint{std::exchange(images_, {})});
    images_put_at_ = now_;
}

void Pipeline::begin_replacement(Replacement replacement, Outputs& out) {
    while (is_behind()) apply_next(out);
    out.items.emplace_back(FinishInstall{replacement.zxid});
    replacement_ = std::move(replacement);
}

void Pipeline::finish_replacement() {
    ZABD_ASSERT(replacement_);
    discard_proposals();
    state_ = std::move(replacement_->state);
    sessions_ = std::move(replacement_->sessions);
    zxid_applied_ = replacement_->zxid;
    replacement_.reset();
    ++replacements_;
    times_.clear();
    durable_times_ = 0;
    images_ = {};  // they describe the replaced state
    changed_nodes_ = {};
    compaction_ = znode::Compaction(options_.compaction_bytes_min);
    images_due_ = false;
    digests_.forget_samples();
    if (zab_.hard_state().mixed()) accept_zookeeper_passwords();
}

void Pipeline::set_config(WallTime time) {
    const auto& members = zab_.members().committed();
    const std::string_view text = members.text;
    if (members.version() > std::max(zxid_applied_, start_of(zab_.hard_state().current_epoch)))
        return;  // their transaction is still to be applied
    const auto* node = state_.tree.find(znode::kConfigPath);
    if (!node || (!node->data.null() && node->data.view() == text)) return;
    const auto& changed = state_.tree.set_data({.path = znode::kConfigPath,
                                                .data = text,
                                                .version = -1,
                                                .zxid = wire::version_in(text),
                                                .time_ms = static_cast<std::int64_t>(time)});
    changed_nodes_.add({&changed, changed.id, znode::NodeChange::Of::kData});
    images_due_ = true;
}

void Pipeline::check_invariants() const {
    state_.check_invariants();
    ZABD_ASSERT(in_flight_.size() <= zab_.in_flight() + unapplied_.queue().size());
    ZABD_ASSERT(replacement_ || zxid_applied_ <= zab_.zxid_committed());
    state_.tree.for_each_ephemeral_owner([&](SessionId owner) { ZABD_ASSERT(sessions_.is_open(owner)); });
    for (const auto session : in_flight_.closing) ZABD_ASSERT(knows(session));
}

}  // namespace zabd::core
