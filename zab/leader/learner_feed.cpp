#include "zab/leader/learner_feed.hpp"

#include "base/assert.hpp"
#include "wire/jute.hpp"
#include "wire/txn_dialect.hpp"

#include <algorithm>
#include <utility>

namespace zabd::zab {

using wire::PacketType;

namespace {

/// ZooKeeper makes DIFFs from its last commitLogCount transactions, 500 by default. An earlier gap does no harm.
constexpr std::size_t kDeferredCommitsMax = 10'000;

}  // namespace

// --- stages ----------------------------------------------------------------------------------------------------------

void LearnerFeed::introduce(const wire::LearnerInfo& info, bool observes) {
    ZABD_ASSERT(stage_ == Stage::kIdle);
    zabd_ = info.zabd;
    reconfigures_ = info.reconfigures;
    observes_ = observes;
}

void LearnerFeed::place(Zxid cursor) {
    ZABD_ASSERT(stage_ == Stage::kIdle);
    ZABD_ASSERT(cursor <= epoch_.committed_for_learners());
    cursor_ = committed_sent_ = cursor;
}

void LearnerFeed::start() {
    ZABD_ASSERT(stage_ == Stage::kIdle);
    ZABD_ASSERT(epoch_.phase() >= LeaderEpoch::Phase::kSyncing);
    stage_ = Stage::kCatchingUp;
}

void LearnerFeed::go_live() {
    ZABD_ASSERT(stage_ == Stage::kAnnounced);
    ZABD_ASSERT(epoch_.established());
    stage_ = Stage::kLive;
}

// --- records ---------------------------------------------------------------------------------------------------------

bool LearnerFeed::send_records(Outputs& out) {
    if (stage_ == Stage::kIdle || reading_ != 0 || waits_for_reconfig()) return false;
    const bool waits = observes_ && stage_ == Stage::kAnnounced;
    const auto up_to = target();
    while (!waits && has_credit() && cursor_ < up_to) {
        const auto* record = replica_.history().next(cursor_);
        if (record == nullptr) {
            reading_ = read_tag_of(link_);
            out.emplace_back(ReadLog{reading_, cursor_, replica_.options().catch_up_bytes});
            return false;
        }
        send_record(*record, out);
    }
    if (stage_ != Stage::kCatchingUp || cursor_ < up_to) return false;
    send_newleader(out);
    return true;
}

bool LearnerFeed::send_read(const LogRead& read, Outputs& out) {
    ZABD_ASSERT(read.tag == reading_);
    reading_ = 0;
    if (read.records.empty() || !follows(cursor_, read.records.front().zxid)) return false;
    if (waits_for_reconfig()) return true;
    const auto up_to = target();
    for (const auto& record : read.records)
        if (record.zxid <= up_to) send_record(record, out);
    return true;
}

Zxid LearnerFeed::target() const { return observes_ ? epoch_.committed_for_learners() : replica_.history().last(); }

/// A learner must know that a reconfig is committed before it acknowledges a later transaction. Between NEWLEADER and
/// UPTODATE it gets no COMMITs, so it gets no reconfig there either.
bool LearnerFeed::waits_for_reconfig() const {
    if (stage_ == Stage::kLive || !epoch_.established()) return false;
    if (stage_ == Stage::kCatchingUp) return replica_.members().proposed().has_value();
    return members_sent_ != replica_.members().latest().version();
}

void LearnerFeed::send_newleader(Outputs& out) {
    ZABD_ASSERT(stage_ == Stage::kCatchingUp);
    ZABD_ASSERT(reading_ == 0);
    ZABD_ASSERT(committed_sent_ <= cursor_);
    stage_ = Stage::kAnnounced;
    // Some ZooKeeper releases ACK NEWLEADER before the records that came without a COMMIT are durable.
    newleader_at_ = zabd_ ? cursor_ : committed_sent_;
    const auto& members = replica_.members();
    members_sent_ = members.latest().version();
    send_members(out);
    const auto text = (zabd_ ? members.lists().former_text() : "") + members.announcement();
    send(PacketType::kNewLeader, start_of(epoch_.number()), Bytes::copy_of(text), out);
}

void LearnerFeed::send_record(const LogRecord& record, Outputs& out) {
    ZABD_ASSERT(follows(cursor_, record.zxid));
    cursor_ = record.zxid;
    use_credit(record.txn.size() + 2 * wire::kPacketHeadBytes, out);
    auto txn = zabd_ ? record.txn : wire::txn_for_zookeeper(record.txn, replica_.options().zookeeper);
    if (observes_ && stage_ == Stage::kLive) return send_inform(record.zxid, std::move(txn), out);
    send(PacketType::kProposal, record.zxid, std::move(txn), out);
    uncommitted_.push_back(record.zxid);
    const auto deferred = defers_commits_ && stage_ == Stage::kCatchingUp ? kDeferredCommitsMax : 0;
    if (stage_ == Stage::kAnnounced || uncommitted_.size() != deferred + 1) return;
    if (uncommitted_.front() > epoch_.committed_for_learners()) return;
    committed_sent_ = uncommitted_.front();
    uncommitted_.pop_front();
    send_commit(committed_sent_, out);
}

/// The shell is asked when half of the credit is used, so that a learner that keeps up never waits for the answer.
void LearnerFeed::use_credit(std::size_t bytes, Outputs& out) {
    const auto half = replica_.options().link_credit_bytes / 2;
    if (credit_used_ < half && credit_used_ + bytes >= half) out.emplace_back(AwaitDrained{link_});
    credit_used_ += bytes;
}

/// A ZooKeeper learner needs a COMMIT for each record. For a zabd learner, one COMMIT covers all records before it.
void LearnerFeed::send_commits(Outputs& out) {
    if (stage_ != Stage::kLive) return;
    while (!uncommitted_.empty() && uncommitted_.front() <= replica_.committed()) {
        const auto zxid = uncommitted_.front();
        uncommitted_.pop_front();
        const bool last = uncommitted_.empty() || uncommitted_.front() > replica_.committed();
        if (last || !zabd_) send_commit(zxid, out);
    }
}

void LearnerFeed::send_commit(Zxid zxid, Outputs& out) const {
    ZABD_ASSERT(stage_ != Stage::kAnnounced);
    ZABD_ASSERT(zxid <= cursor_);
    ZABD_ASSERT(zxid <= epoch_.committed_for_learners());
    const auto leader = epoch_.leader_after(zxid);
    if (!leader || stage_ != Stage::kLive) return send(PacketType::kCommit, zxid, {}, out);
    send(PacketType::kCommitAndActivate, zxid, Bytes::copy_of(wire::encoded(static_cast<std::int64_t>(*leader))), out);
}

void LearnerFeed::send_inform(Zxid zxid, Bytes txn, Outputs& out) const {
    const auto leader = epoch_.leader_after(zxid);
    if (!leader) return send(PacketType::kInform, zxid, std::move(txn), out);
    const auto data = wire::encoded(static_cast<std::int64_t>(*leader)).append(txn.view());
    send(PacketType::kInformAndActivate, zxid, Bytes::copy_of(data), out);
}

void LearnerFeed::send_members(Outputs& out) const {
    const auto& members = replica_.members();
    if (reconfigures_ && !members.fixed())
        send(PacketType::kMembers, Zxid{}, Bytes::copy_of(members.committed().text), out);
}

void LearnerFeed::send(PacketType type, Zxid zxid, Bytes data, Outputs& out) const {
    out.emplace_back(SendPacket{link_, {type, zxid, std::move(data)}});
}

// --- acks ------------------------------------------------------------------------------------------------------------

bool LearnerFeed::acknowledge(Zxid zxid) {
    ZABD_ASSERT(stage_ != Stage::kIdle);
    const auto held = replica_.history().greatest_up_to(zxid);
    if (zxid > cursor_ || (held && held != zxid)) return false;
    acked_ = std::max(acked_, zxid);
    return true;
}

void LearnerFeed::acknowledge_newleader() {
    ZABD_ASSERT(stage_ == Stage::kAnnounced);
    acked_ = std::max(acked_, newleader_at_);
    ZABD_ASSERT(acked_ <= cursor_);
}

Zxid LearnerFeed::committed_known() const {
    ZABD_ASSERT(stage_ == Stage::kLive);
    return uncommitted_.empty() ? std::min(cursor_, replica_.committed()) : Zxid{uncommitted_.front().value - 1};
}

}  // namespace zabd::zab
