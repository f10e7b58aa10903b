#include "core/feeds/change_reader.hpp"

#include "base/assert.hpp"
#include "znode/owner.hpp"
#include "znode/path.hpp"

#include <algorithm>

namespace zabd::core {
namespace {

using Kind = znode::Effect::Kind;
using Verdict = AclChanges::Verdict;
using wire::ChangeType;

constexpr std::size_t kTransactionsPerTurn = 1024;
constexpr std::size_t kBytesPerTurn = 256 << 10;  // of transactions; a single one may exceed it

bool is_in_scope(std::string_view path, std::string_view root, wire::Depth depth) {
    if (!znode::is_at_or_below(path, root)) return false;
    if (depth == wire::Depth::kAll || path.size() == root.size()) return true;
    return depth == wire::Depth::kChildren && znode::parent_path(path).size() == root.size();
}

bool reads_everything(znode::Identities identities) {
    static const wire::AclList kOnlySuper{{0, {"world", "anyone"}}};
    return znode::allowed(kOnlySuper, wire::kRead, identities);
}

/// Whether the caller sees the effect, and its value.
struct Sight {
    AclChanges::Judgement of_name{};
    bool value = true;
};

Sight sight_of(const znode::Effect& effect, std::string_view root, const AclChanges& acl_changes,
               const AclChanges::Question& question) {
    if (effect.kind == Kind::kEndSession) return {};
    if (effect.kind == Kind::kSetData) return {acl_changes.judge(question, root, effect.path)};
    Sight sight;
    if (effect.path.size() != root.size())
        sight.of_name = acl_changes.judge(question, root, znode::parent_path(effect.path));
    if (effect.kind != Kind::kCreate || sight.of_name.verdict != Verdict::kReadable) return sight;
    const auto own = acl_changes.judge_created(question, effect.path, effect.acl);
    return own == Verdict::kDoubt ? Sight{{own, effect.path}} : Sight{.value = own == Verdict::kReadable};
}

ChangeType type_of(const znode::Effect& effect, const Sight& sight) {
    if (sight.of_name.verdict == Verdict::kDoubt) return ChangeType::kReadAgain;
    switch (effect.kind) {
        case Kind::kCreate: return sight.value ? ChangeType::kCreated : ChangeType::kCreatedUnreadable;
        case Kind::kSetData: return ChangeType::kChanged;
        case Kind::kDelete: return ChangeType::kDeleted;
        case Kind::kSetAcl:
        case Kind::kEndSession: break;
    }
    return ChangeType::kReadAgain;
}

/// If it is inlined, g++ 12 warns of null data as uninitialized.
[[gnu::noinline]] void append(const wire::FeedChange& change, std::string& entries) {
    wire::Encoder out(entries);
    wire::encode(out, change);
}

}  // namespace

ChangeReader::Stop ChangeReader::read(const Asked& asked, FeedCursor& cursor, std::string& entries) {
    ZABD_ASSERT(core_.machine().is_consistent());
    const auto& state = core_.machine().state();
    const auto* root = state.tree.find(asked.root);
    const bool checks = core_.options.prepare.check_acls && !reads_everything(asked.identities);
    znode::Permissions permissions(asked.identities);
    if (!state.tenants.standing_at(asked.root, permissions).allows()) return Stop::kNoAuth;
    const bool checks_root = checks && !asked.as_watch && root && root->acl != AclId::kOpen;
    if (checks_root && !permissions.allow(state.acls.list(root->acl), wire::kRead)) return Stop::kNoAuth;

    skip_former_tenants(asked, cursor, entries);
    const auto end = last_change(asked.root, root);
    if (const auto stop = checks ? scout(cursor) : Stop::kComplete; stop != Stop::kComplete) return stop;
    for (std::size_t count = 0, bytes = 0; cursor.read < end; ++count) {
        const auto* record = log_.next(cursor.read);
        if (!record) return Stop::kAwaitsLog;
        bytes += record->txn.size();
        if (count == kTransactionsPerTurn || (count != 0 && bytes > kBytesPerTurn)) return Stop::kEnough;
        const auto header = select(*record, asked, permissions);
        if (!effects_.empty() && !asked.fits(record->txn.size())) return Stop::kNoSpace;
        write(header, asked, permissions, checks, entries);
        cursor.read = record->zxid;
    }
    cursor.read = core_.zxid_applied();
    return Stop::kComplete;
}

void ChangeReader::skip_former_tenants(const Asked& asked, FeedCursor& cursor, std::string& entries) const {
    const auto& tenants = core_.machine().state().tenants;
    if (cursor.read >= tenants.changed_at() || znode::is_operator(asked.identities)) return;
    const auto settled = tenants.settled_at(asked.root);
    if (cursor.read >= settled) return;
    append({.type = ChangeType::kReadAgain, .zxid = settled, .time_ms = std::to_underlying(core_.now.wall)}, entries);
    cursor.read = settled;
}

Zxid ChangeReader::last_change(std::string_view root, const znode::Node* node) const {
    if (!replay_buffer_.enabled()) return core_.zxid_applied();
    const auto& changes = replay_buffer_.last_changes();
    const auto own = node ? node->mzxid() : changes.below(znode::parent_path(root));
    return std::min(std::max({own, changes.below(root), acl_changes_.last_set()}), core_.zxid_applied());
}

ChangeReader::Stop ChangeReader::scout(FeedCursor& cursor) {
    for (std::size_t count = 0; cursor.needed() < acl_changes_.sets_known_after(); ++count) {
        if (count == kTransactionsPerTurn) return Stop::kEnough;
        const auto* record = log_.next(cursor.needed());
        if (!record) return Stop::kAwaitsLog;
        core_.work.add(1);
        wire::Decoder in(record->txn.view());
        wire::TxnHeader header;
        wire::decode(in, header);
        if (header.type == wire::OpCode::kSetAcl) acl_changes_.note_set(header.zxid, in.get_counted().value_or(""));
        cursor.scouted = record->zxid;
    }
    acl_changes_.know_sets_after(cursor.read);
    cursor.scouted = {};
    return Stop::kComplete;
}

wire::TxnHeader ChangeReader::select(const LogRecord& record, const Asked& asked, znode::Permissions& permissions) {
    const auto header = znode::read_effects(record.txn.view(), effects_);
    core_.work.add(Work::kItem / 4 * (1 + effects_.size()));
    std::erase_if(effects_, [&](const znode::Effect& effect) {
        if (effect.kind == Kind::kEndSession || is_in_scope(effect.path, asked.root, asked.scope.depth)) return false;
        const bool of_list = asked.with_lists && (effect.kind == Kind::kCreate || effect.kind == Kind::kDelete);
        return !of_list || !is_in_scope(znode::parent_path(effect.path), asked.root, asked.scope.depth);
    });
    const auto& tenants = core_.machine().state().tenants;
    std::erase_if(effects_, [&](const znode::Effect& effect) {
        const auto standing = tenants.standing_at(effect.path, permissions);
        const bool of_list = effect.kind == Kind::kCreate || effect.kind == Kind::kDelete;
        return !standing.allows() && !(of_list && effect.path.size() == standing.top_size);
    });
    return header;
}

void ChangeReader::write(const wire::TxnHeader& header, const Asked& asked, znode::Permissions& permissions,
                         bool checks_acls, std::string& entries) const {
    const auto& state = core_.machine().state();
    const bool deletes = std::ranges::count(effects_, Kind::kDelete, &znode::Effect::kind) != 0;
    for (const auto& effect : effects_) {
        core_.work.add(Work::kItem + Work::of_bytes(effect.path.size()));
        auto sight = checks_acls
                         ? sight_of(effect, asked.root, acl_changes_, {state, permissions, header.zxid, deletes})
                         : Sight{};
        sight.value = sight.value && state.tenants.standing_at(effect.path, permissions).allows();
        const auto [verdict, doubtful] = sight.of_name;
        if (verdict == Verdict::kHidden) continue;
        const auto type = type_of(effect, sight);
        const bool shown = type == ChangeType::kCreated || type == ChangeType::kChanged;
        const auto path = verdict == Verdict::kDoubt ? doubtful : effect.path;
        wire::FeedChange change{.type = type,
                                .zxid = header.zxid,
                                .time_ms = header.time_ms,
                                .path = path.empty() ? path : wire::relative_path(asked.root, path),
                                .data = effect.data,
                                .version = shown ? effect.version : 0,
                                .ephemeral_owner = shown ? znode::visible_owner(effect.owner) : 0};
        if (!shown || !asked.scope.values) change.data.reset();
        append(change, entries);
    }
}

}  // namespace zabd::core
