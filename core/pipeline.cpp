#include "core/pipeline.hpp"

#include "base/assert.hpp"
#include "base/text.hpp"
#include "core/look_ahead.hpp"
#include "wire/zookeeper_txn.hpp"
#include "znode/path.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace zabd::core {
namespace {

constexpr std::size_t kDigestSamplesMax = 1024;
constexpr Counter kDigestSampleInterval = 128;
constexpr std::uint64_t kLogBytesPerImages = 16 << 20;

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
            .priority = options.leader_priority,
            .repairs = options.repairs,
            .repaired_at = options.repaired_at};
}

}  // namespace

Pipeline::Pipeline(const Options& options, Recovered recovered, OnApplied on_applied, OnOutput on_output)
    : state_(std::move(recovered.state)),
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
      log_overhead_bytes_max_(options.log_overhead_bytes_max),
      image_interval_(options.image_interval) {
    if (recovered.fresh) images_ = state_.images();
    if (zab_.hard_state().mixed_since(zxid_applied_)) accept_zookeeper_passwords();
}

bool Pipeline::accepts(SessionId session) const { return knows(session) && !closing_.contains(session); }

bool Pipeline::knows(SessionId session) const { return sessions_.is_open(session) || opening_.contains(session); }

// --- proposals -------------------------------------------------------------------------------------------------------

void Pipeline::submit(const Asker& asker, wire::OpCode op, std::string_view body, Outputs& out) {
    preparer_.prepare(op, body, begin_txn(asker), txn_);
    propose(out);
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
    opening_.insert(asker.session);
    preparer_.prepare_create_session(static_cast<std::int32_t>(timeout.count()), begin_txn(asker), txn_);
    propose(out);
}

void Pipeline::submit_close_session(const Asker& asker, Outputs& out) {
    closing_.insert(asker.session);
    preparer_.prepare_close_session(begin_txn(asker), txn_);
    propose(out);
}

znode::WriteContext Pipeline::begin_txn(const Asker& asker) {
    txn_.clear();
    return {asker.session, asker.xid, zab_.next_zxid(), asker.time, asker.identities};
}

void Pipeline::propose(Outputs& out) {
    const auto zxid = zab_.next_zxid();
    if (alone_ && zxid.epoch() != zab_.zxid_proposed().epoch())
        out.items.emplace_back(Event{Event::Kind::kEpochAdvanced, SessionId::kNone, zxid, {}});
    ZABD_ASSERT(in_flight_.empty() || in_flight_.back().zxid < zxid);
    in_flight_.push_back({zxid, txn_.size() + log_overhead_bytes_max_});
    in_flight_bytes_ += in_flight_.back().log_bytes;
    ++proposals_;
    step_zab(zab::Submit{zxid, txn_}, out);
}

void Pipeline::discard_proposals() {
    preparer_.discard();
    opening_.clear();
    closing_.clear();
    in_flight_.clear();
    in_flight_bytes_ = 0;
}

void Pipeline::on(const LogRoom& room, Outputs& out) {
    const bool was_short = log_space_.is_short();
    log_space_.on(room);
    if (log_space_.is_short() != was_short) step_zab(zab::LogShort{!was_short}, out);
}

bool Pipeline::has_room(LogUse use, std::uint64_t txn_bytes) const {
    return log_space_.fits(in_flight_bytes_ + txn_bytes + log_overhead_bytes_max_, use);
}

// --- from the log to the tree ----------------------------------------------------------------------------------------

void Pipeline::on(const LogRecovered& recovered, Outputs& out) {
    step_zab(zab::Logged{recovered.zxid, recovered.txn}, out);
    if (many_changes_wait()) put_checkpoint(out);
}

void Pipeline::step_zab(const zab::Input& input, Outputs& out) {
    zab_.step(now_, input, zab_outputs_);
    if (std::exchange(carrying_out_, true)) return;
    for (std::size_t i = 0, prefetched = 0; i < zab_outputs_.size(); ++i) {
        if (i >= prefetched && std::holds_alternative<zab::Deliver>(zab_outputs_[i])) {
            prefetch_for_deliveries(std::span(zab_outputs_).subspan(i), state_.tree);
            prefetched = i + znode::Prefetch::kPathsMax;
        }
        auto output = std::move(zab_outputs_[i]);
        carry_out(std::move(output), out);
    }
    zab_outputs_.clear();
    carrying_out_ = false;
}

void Pipeline::carry_out(zab::Output&& output, Outputs& out) {
    if (auto* append_to_log = std::get_if<AppendToLog>(&output)) {
        times_.push_back({append_to_log->zxid, now_, now_});
        if (zab_.serving() && zab_.role() == zab::Role::kFollowing) ++proposals_received_;
        out.items.emplace_back(std::move(*append_to_log));
    } else if (const auto* committed = std::get_if<zab::Deliver>(&output)) {
        deliver(*committed, out);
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

void Pipeline::deliver(const zab::Deliver& committed, Outputs& out) {
    ZABD_ASSERT(committed.zxid > zxid_applied_ && committed.zxid <= zab_.zxid_committed());
    wire::Decoder in(committed.txn.view());
    wire::TxnHeader header;
    wire::decode(in, header);
    ZABD_ASSERT(!in.failed() && header.zxid == committed.zxid);
    const bool fuzzy = committed.zxid <= zab_.hard_state().fuzzy_until;
    if (!znode::apply(header, in.rest(), state_, changes_, fuzzy ? znode::Fit::kFuzzy : znode::Fit::kExact))
        fatal("cannot decode transaction " + hex(header.zxid) + ": was it written by a newer version?");
    if (fuzzy && header.type == wire::OpCode::kCreateSession)
        sessions_.close(header.session);  // a fuzzy snapshot may already hold it
    apply_to_sessions(header, in.rest());
    zxid_applied_ = header.zxid;
    finish_times(header.zxid);
    preparer_.applied(header.zxid);
    if (!fuzzy) sample_digest();
    if (!fuzzy && zab_.hard_state().mixed()) compare_digest(committed.txn.view(), out);
    collect_images(committed.txn.size());

    if (!in_flight_.empty() && in_flight_.front().zxid == committed.zxid) {
        ZABD_ASSERT(in_flight_bytes_ >= in_flight_.front().log_bytes);
        in_flight_bytes_ -= in_flight_.pop_front().log_bytes;
    }
    // Transactions are applied in zxid order, so none of ours can have been left out.
    ZABD_ASSERT(in_flight_.empty() || in_flight_.front().zxid > committed.zxid);
    on_applied_(header, out);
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
        sessions_.open(header.session, Millis(created->timeout_ms), zookeeper);
        opening_.erase(header.session);
        images_.sessions.push_back(SessionImage::open(header.session, created->timeout_ms, zookeeper));
    } else if (header.type == wire::OpCode::kCloseSession) {
        sessions_.close(header.session);
        closing_.erase(header.session);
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

// --- digests and the checkpoint --------------------------------------------------------------------------------------

void Pipeline::sample_digest() {
    if (zxid_applied_.counter() % kDigestSampleInterval != 0) return;
    digests_.push_back({zxid_applied_, state_.tree.digest()});
    if (digests_.size() > kDigestSamplesMax) digests_.pop_front();
}

/// A ZooKeeper leader sends the digest that the tree must have after the transaction. A mismatch is counted, and
/// reported once. It is no reason to stop: ZooKeeper's own servers only count it too.
void Pipeline::compare_digest(std::string_view txn, Outputs& out) {
    const auto expected = wire::read_zookeeper_txn(txn);
    if (!expected || !expected->digest) return;
    ++digests_compared_;
    if (*expected->digest == state_.tree.digest()) return;
    if (digest_mismatches_++ != 0) return;
    out.items.emplace_back(Event{Event::Kind::kPeer, SessionId::kNone, zxid_applied_,
                                 "the tree's digest differs from the ZooKeeper leader's: mntr counts the mismatches "
                                 "(zk_digest_mismatches_count)"});
}

void Pipeline::collect_images(std::size_t txn_bytes) {
    images_.log_bytes += txn_bytes;
    for (const auto& change : changes_.nodes) changed_nodes_.add(change);
    std::ranges::move(changes_.acls, std::back_inserter(images_.acls));
    images_due_ = true;
}

bool Pipeline::many_changes_wait() const {
    return changed_nodes_.size() >= kImagesPerOutput || images_.log_bytes >= kLogBytesPerImages;
}

void Pipeline::put_checkpoint_if_due(Outputs& out) {
    if (now_ - images_put_at_ >= image_interval_ || many_changes_wait()) put_checkpoint(out);
}

void Pipeline::put_checkpoint(Outputs& out) {
    if (replacement_ || !std::exchange(images_due_, false)) return;
    images_.zxid = zxid_applied_;
    images_.digest = state_.tree.digest();
    images_.next_node = state_.tree.next_id();
    changed_nodes_.take(state_.tree, images_.nodes);
    out.items.emplace_back(PutCheckpoint{std::exchange(images_, {})});
    images_put_at_ = now_;
}

void Pipeline::begin_replacement(Replacement replacement, Outputs& out) {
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
    images_due_ = false;
    digests_.clear();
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
    ZABD_ASSERT(in_flight_.size() <= zab_.in_flight());
    ZABD_ASSERT(replacement_ || zxid_applied_ <= zab_.zxid_committed());
    state_.tree.for_each_ephemeral_owner([&](SessionId owner) { ZABD_ASSERT(sessions_.is_open(owner)); });
    for (const auto session : closing_) ZABD_ASSERT(sessions_.is_open(session) || opening_.contains(session));
}

}  // namespace zabd::core
