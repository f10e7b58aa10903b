#include "storage/backup/later_revocations.hpp"

#include "base/assert.hpp"
#include "storage/backup/replay.hpp"
#include "wire/jute.hpp"
#include "znode/path.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace zabd::backup {
namespace {

/// Returns the last zxid that could be read.
Zxid read_records_to(const HistoryChain& chain, Zxid target, LastRecords& records) {
    Replay replay({.node = [](const wire::SnapshotNode& node) -> Result<bool> {
        return node.path.empty() || node.path == znode::kRootPath ||
               znode::is_at_or_below(node.path, znode::kSystemPath);
    }});
    if (replay.read_to(chain, target)) records.state = replay.release();
    return replay.zxid_seen();
}

bool is_or_succeeds(const Catalog& catalog, const HistoryFiles& history, std::optional<HistoryId> id) {
    return std::ranges::any_of(HistoryChain(catalog, history).histories(), [&](const HistoryFiles* one) {
        return id && (one->lineage.id == id || one->lineage.parent == id);
    });
}

/// As a transaction that does not advance the state's zxid. A fuzzy create replaces a node that exists.
void put_record_node(core::ImportedState& state, const std::string& path, const std::string& data, Zxid zxid,
                     WallTime time) {
    const auto creations = state.state().tree.find(znode::parent_path(path))->creations() + 1;
    const wire::TxnHeader header{.zxid = zxid, .time_ms = std::to_underlying(time), .type = wire::OpCode::kCreate};
    const bool applied =
        state.replay(header, wire::encoded(wire::CreateTxn{path, data, znode::credentials_acl(), false, creations}));
    ZABD_ASSERT(applied);
}

}  // namespace

LastRecords read_last_records(const HistoryChain& chain) {
    LastRecords records;
    const auto readable = read_records_to(chain, chain.names().back().zxid, records);
    records.is_complete = records.state != nullptr;
    if (!records.is_complete) read_records_to(chain, readable, records);
    return records;
}

void LaterRevocations::keep_latest(const znode::Credential& record) {
    auto& kept = revoked_[record.fingerprint];
    if (record.revoked > kept.revoked) kept = record;
}

void LaterRevocations::add(const znode::CredentialTable& later) {
    std::size_t lost = 0;
    later.for_each([&](const znode::CredentialTable::Entry& record) {
        const auto* known = restored_.find(record.fingerprint);
        const auto* subject = later.find(znode::fingerprint_of_subject(record.name));
        if (record.kind == znode::Credential::Kind::kCertificate && !record.revoked && !known && subject &&
            subject->revoked && record.changed_at > subject->changed_at) {
            auto& kept = admitted_[record.fingerprint];
            kept = {record, std::max(kept.after, *subject->revoked)};
            return true;
        }
        if (record.revoked && (!known || known->revoked < record.revoked)) keep_latest(record);
        if (!record.revoked && !known) ++lost;
        return true;
    });
    lost_ = std::max(lost_, lost);
}

void LaterRevocations::add(const LastRecords& later, bool descends) {
    is_complete_ = is_complete_ && later.is_complete;
    if (!later.state) return;
    const auto& after = later.state->state().credentials.table();
    add(after);
    if (!descends || later.state->zxid() < zxid_) return;
    restored_.for_each([&](znode::Credential record) {
        if (record.revoked || after.find(record.fingerprint)) return true;
        record.revoked = record.issued;
        keep_latest(record);
        return true;
    });
}

void LaterRevocations::add_archive(Store& archive, const HistoryChain& own, std::int64_t time_ms,
                                   std::optional<HistoryId> begun) {
    const auto read = LiveArchive{archive}.attempt([&](const Catalog& catalog) {
        add_histories(catalog, own, time_ms, begun);
        return true;
    });
    is_complete_ = is_complete_ && read;
}

void LaterRevocations::add_histories(const Catalog& catalog, const HistoryChain& own, std::int64_t time_ms,
                                     std::optional<HistoryId> begun) {
    const auto* origin = own.history_of(zxid_);
    for (const auto& history : catalog.histories()) {
        if (&history == own.histories().front() || history.names.back().time_ms < time_ms ||
            is_or_succeeds(catalog, history, begun))
            continue;
        const HistoryChain chain(catalog, history);
        const auto* root = chain.history_of(zxid_);
        const bool descends =
            origin && root && (root == origin || (origin->real_id() != HistoryId::kNone && root->id() == origin->id()));
        add(read_last_records(chain), descends);
        if (descends) known_until_ms_ = std::max(known_until_ms_, history.names.back().time_ms);
    }
}

void LaterRevocations::apply_to(core::ImportedState& state) const {
    const auto put = [&state](const znode::Credential& record, Zxid zxid, WallTime time) {
        if (!state.state().tree.find(znode::kCredentialsPath))
            put_record_node(state, std::string(znode::kCredentialsPath), "", zxid, time);
        put_record_node(state, znode::credential_path(record.fingerprint), znode::text_of(record), zxid, time);
    };
    const Zxid earlier{std::max<std::uint64_t>(zxid_.value, 1) - 1};  // the order of the records decides
    for (const auto& [fingerprint, record] : revoked_) put(record, earlier, record.revoked.value_or(WallTime{}));
    for (const auto& [fingerprint, admitted] : admitted_) {
        const auto* subject =
            state.state().credentials.table().find(znode::fingerprint_of_subject(admitted.certificate.name));
        if (!revoked_.contains(fingerprint) && subject && subject->revoked == admitted.after)
            put(admitted.certificate, zxid_, admitted.after);
    }
}

std::string LaterRevocations::notes() const {
    std::string notes;
    if (!revoked_.empty())
        notes += fmt::format("note: credentials that were revoked later stay revoked: {}\n", revoked_.size());
    if (lost_ != 0)
        notes += fmt::format("note: credentials that were issued or added later are unknown again: {}\n", lost_);
    if (!is_complete_)
        notes +=
            "note: a later part of the archive is unreadable. If credentials were revoked there, repeat zabctl "
            "credential revoke\n";
    return notes;
}

}  // namespace zabd::backup
