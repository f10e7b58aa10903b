#include "core/state_machine.hpp"

#include "base/assert.hpp"
#include "base/text.hpp"
#include "wire/server_lines.hpp"
#include "wire/zookeeper_txn.hpp"
#include "znode/path.hpp"
#include "znode/sequence_counter.hpp"

#include <algorithm>
#include <utility>

namespace zabd::core {
namespace {

constexpr std::size_t kSlicePathBytesPerNode = 256;
constexpr std::uint64_t kSessionBytes = 256;  // in memory, in all tables together

}  // namespace

StateMachine::StateMachine(const Options& options, Work& work, session::Tracker& sessions, Replacement first,
                           bool fresh)
    : options_(options),
      work_(work),
      state_(std::move(first.state)),
      sessions_(sessions),
      zxid_applied_(first.zxid),
      images_(fresh ? state_.images() : StateImages{}) {
    sessions_.restore(std::move(first.sessions));
}

// --- transactions ----------------------------------------------------------------------------------------------------

Applied StateMachine::apply(const Committed& committed, const HardState& hard_state, Outputs& out) {
    ZABD_ASSERT(!replacement_);
    ZABD_ASSERT(!evicted_);
    ZABD_ASSERT(follows(zxid_applied_, committed.zxid));
    wire::Decoder in(committed.txn.view());
    wire::TxnHeader header;
    wire::decode(in, header);
    ZABD_ASSERT(!in.failed() && header.zxid == committed.zxid);
    const bool exact = committed.mode == znode::ApplyMode::kExact;

    const bool expired = header.type == wire::OpCode::kCloseSession && sessions_.is_expiring(header.session);
    if (exact && !session_end_) begin_slices_if_many(header, in.rest());
    if (session_end_) {
        ZABD_ASSERT(session_end_->slices.header().zxid == header.zxid);
        if (!apply_slice()) return {.header = header, .before = zxid_applied_, .complete = false, .expired = expired};
        session_end_.reset();
    } else {
        if (!znode::apply(header, in.rest(), state_, changes_, committed.mode))
            fatal("cannot decode transaction " + hex(header.zxid) + ": was it written by a newer version?");
        collect_images();
    }
    apply_to_sessions(header, in.rest(), hard_state);

    work_.add(2 * Work::kItem + Work::of_bytes(committed.txn.size()));
    images_.add_log_bytes(committed.txn.size());
    const DigestSample digest{header.zxid, state_.tree.digest()};
    if (exact) digests_.sample(digest);
    const auto fullest = state_.tree.inventory().fullest_sequence();
    warn_of(fullest, out);
    // At the end of a sequence counter, the digests that ZooKeeper proposes are not those of its own tree.
    if (exact && hard_state.mixed() && fullest.percent < znode::kSequenceExhaustedPercent)
        digests_.compare(digest, committed.txn.view(), out);
    return {.header = header, .before = std::exchange(zxid_applied_, header.zxid), .exact = exact, .expired = expired};
}

void StateMachine::warn_of(znode::Inventory::SequenceUse fullest, Outputs& out) {
    if (fullest.percent < znode::kSequenceWarningPercent) return;
    const auto& node = state_.tree.at(fullest.slot);
    const std::pair now(fullest.percent, node.id);
    if (std::exchange(sequence_warned_, now) == now) return;
    out.items.emplace_back(Event{Event::Kind::kWarning, SessionId::kNone, Zxid{},
                                 "the sequence counter of " + state_.tree.path_of(node) + " is " +
                                     std::to_string(fullest.percent) +
                                     "% used. At 100%, sequential creates under it are refused: delete the node when "
                                     "it is empty, and create it again"});
}

std::size_t StateMachine::nodes_per_slice() const {
    return std::max<std::size_t>(options_.work_per_step / Work::kItem / 8, 1);
}

bool StateMachine::fits_one_slice(znode::EphemeralUsage usage) const {
    return std::cmp_less_equal(usage.count, nodes_per_slice()) &&
           std::cmp_less_equal(usage.path_bytes, nodes_per_slice() * kSlicePathBytesPerNode);
}

void StateMachine::begin_slices_if_many(const wire::TxnHeader& header, std::string_view body) {
    if (header.type != wire::OpCode::kCloseSession) return;
    if (fits_one_slice(state_.tree.ephemerals().usages().of(header.session))) return;
    session_end_.emplace(znode::SessionEnd(header, body, state_), stats());
    images_.expect_nodes(2 * state_.tree.ephemeral_count_of(header.session));
}

/// The images are made slice by slice too, and go to the checkpoint together.
bool StateMachine::apply_slice() {
    const bool last = session_end_->slices.apply_slice(state_, changes_, nodes_per_slice(),
                                                       nodes_per_slice() * kSlicePathBytesPerNode);
    collect_images();
    images_.image_nodes(state_.tree);
    return last;
}

void StateMachine::collect_images() {
    work_.add(Work::kItem * changes_.nodes.size());
    images_.add(changes_);
}

void StateMachine::apply_to_sessions(const wire::TxnHeader& header, std::string_view body,
                                     const HardState& hard_state) {
    if (header.type == wire::OpCode::kCreateSession) {
        const auto created = wire::decoded<wire::CreateSessionTxn>(body);
        ZABD_ASSERT(created);
        const bool zookeeper = hard_state.mixed_since(header.zxid) || sessions().has_zookeeper_password(header.session);
        sessions_.open(header.session, Millis(created->timeout_ms), zookeeper);
        images_.add(SessionImage::open(header.session, created->timeout_ms, zookeeper));
    } else if (header.type == wire::OpCode::kCloseSession) {
        sessions_.close(header.session);
        images_.add(SessionImage{header.session, std::nullopt});
    }
}

// --- changes without a transaction -----------------------------------------------------------------------------------

void StateMachine::accept_zookeeper_passwords() {
    if (sessions().without_zookeeper_password() == 0) return;
    sessions_.accept_zookeeper_passwords();
    for (const auto& [session, timeout] : sessions().all())
        images_.add(SessionImage::open(session, static_cast<std::int32_t>(timeout.count()), true));
}

void StateMachine::set_config(std::string_view text, WallTime time) {
    const auto* node = state_.tree.find(znode::kConfigPath);
    if (!node || (!node->data.null() && node->data.view() == text)) return;
    const auto& changed = state_.tree.set_data({.path = znode::kConfigPath,
                                                .data = text,
                                                .version = -1,
                                                .zxid = wire::version_in(text),
                                                .time_ms = static_cast<std::int64_t>(time)});
    images_.add(znode::NodeChange{&changed, changed.id, znode::NodeChange::Of::kData});
}

void StateMachine::compact(std::size_t nodes, Outputs& out) {
    if (!is_consistent()) return;
    images_.image_nodes(state_.tree);  // marked nodes must not move
    if (state_.tree.compact(compaction_, nodes))
        out.items.emplace_back(Event{Event::Kind::kCompacted, SessionId::kNone, zxid_applied_, {}});
}

// --- the checkpoint --------------------------------------------------------------------------------------------------

std::optional<StateImages> StateMachine::take_images(Instant now) {
    if (replacement_ || evicted_ || !is_consistent()) return std::nullopt;
    return images_.take(state_.tree, zxid_applied_, now);
}

void StateMachine::evict_tree() {
    ZABD_ASSERT(is_consistent());
    evicted_ = stats();
    images_.clear();
    state_ = znode::State();
    compaction_ = {};
}

void StateMachine::begin_replacement(Replacement replacement, Outputs& out) {
    ZABD_ASSERT(is_consistent());
    ZABD_ASSERT(!replacement_);
    out.items.emplace_back(FinishInstall{replacement.zxid});
    replacement_ = std::move(replacement);
}

void StateMachine::finish_replacement() {
    ZABD_ASSERT(replacement_);
    ZABD_ASSERT(is_consistent());
    state_ = std::move(replacement_->state);
    sessions_.restore(std::move(replacement_->sessions));
    zxid_applied_ = replacement_->zxid;
    replacement_.reset();
    evicted_.reset();
    ++replacements_;
    images_.clear();
    compaction_ = {};
    digests_.forget_samples();
}

// --- metrics ---------------------------------------------------------------------------------------------------------

TreeStats StateMachine::stats() const {
    const auto& tree = state_.tree;
    if (session_end_) return session_end_->before;
    if (evicted_) return *evicted_;
    return {tree.node_count(), tree.ephemeral_count(), tree.approximate_bytes(), tree.digest()};
}

std::uint64_t StateMachine::memory_bytes() const { return state_.memory_bytes() + sessions().size() * kSessionBytes; }

void StateMachine::check_invariants() const {
    state_.check_invariants();
    state_.tree.for_each_ephemeral_owner([&](SessionId owner) { ZABD_ASSERT(sessions().is_open(owner)); });
}

// --- digests ---------------------------------------------------------------------------------------------------------

void Digests::compare(DigestSample now, std::string_view txn, Outputs& out) {
    const auto expected = wire::read_zookeeper_txn(txn);
    if (!expected || !expected->digest) return;
    ++compared_;
    if (*expected->digest == now.digest || mismatches_++ != 0) return;
    out.items.emplace_back(Event{Event::Kind::kPeer, SessionId::kNone, now.zxid,
                                 "the tree's digest differs from the ZooKeeper leader's: mntr counts the mismatches "
                                 "(zk_digest_mismatches_count)"});
}

}  // namespace zabd::core
