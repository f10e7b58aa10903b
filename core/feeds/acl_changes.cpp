#include "core/feeds/acl_changes.hpp"

#include "base/assert.hpp"
#include "znode/path.hpp"

#include <algorithm>
#include <functional>

namespace zabd::core {
namespace {

constexpr std::size_t kEntries = 1 << 14;
constexpr std::size_t kKeptAclBytesMax = 512;  // nobody else counts the memory of a list that only an entry has

std::size_t index_of(std::string_view path) { return std::hash<std::string_view>()(path) % kEntries; }

bool may_read(const AclChanges::Question& question, const znode::Node& node) {
    return node.acl == AclId::kOpen || question.permissions.allow(question.state.acls.list(node.acl), wire::kRead);
}

}  // namespace

AclChanges::Entry& AclChanges::entry_for(std::string_view path) {
    entries_.resize(kEntries);
    return entries_[index_of(path)];
}

const AclChanges::Entry& AclChanges::entry_of(std::string_view path) const {
    static const Entry kUntouched{};
    return entries_.empty() ? kUntouched : entries_[index_of(path)];
}

void AclChanges::note_deletion(Zxid zxid, const znode::Trigger& deletion, const znode::AclTable& acls) {
    auto& entry = entry_for(deletion.path);
    if (acls.encoded_bytes(deletion.acl) > kKeptAclBytesMax) {
        entry.mixed_until = zxid;
        return;
    }
    if (!entry.deleted_with || *entry.deleted_with != acls.list(deletion.acl)) {
        entry.mixed_until = std::max(entry.mixed_until, entry.deleted_at);
        entry.deleted_with = acls.share(deletion.acl);
    }
    entry.deleted_at = zxid;
}

void AclChanges::note_set(Zxid zxid, std::string_view path) {
    auto& entry = entry_for(path);
    entry.set_at = std::max(entry.set_at, zxid);
    last_set_ = std::max(last_set_, zxid);
}

AclChanges::Judgement AclChanges::judge(const Question& question, std::string_view root, std::string_view path) const {
    ZABD_ASSERT(question.zxid > sets_known_after_);
    const auto& tree = question.state.tree;
    const auto existing = tree.existing_ancestor(path);
    const auto* node = tree.find(path);
    Judgement judgement;
    for (;; path = znode::parent_path(path)) {
        if (!node && path.size() <= std::max<std::size_t>(existing.size(), 1)) node = tree.find(path);
        if (const auto verdict = judge_one(question, path, node); verdict != Verdict::kReadable)
            judgement = {verdict, path};
        if (path.size() == root.size()) return judgement;
        if (node) node = &tree.at(node->parent);
    }
}

AclChanges::Verdict AclChanges::judge_one(const Question& question, std::string_view path,
                                          const znode::Node* node) const {
    const auto zxid = question.zxid;
    const bool may_be_same = node && node->czxid <= zxid;
    if (!(may_be_same && node->aversion() == 0) && entry_of(path).set_at >= zxid) return Verdict::kDoubt;
    const bool is_same = may_be_same && (node->czxid < zxid || !question.deletes);
    if (may_be_same && !may_read(question, *node)) return is_same ? Verdict::kHidden : Verdict::kDoubt;
    if (is_same) return Verdict::kReadable;
    const auto& entry = entry_of(path);
    if (zxid <= std::max(deletions_known_after_, entry.mixed_until)) return Verdict::kDoubt;
    // If this list forbids it, it may still be that of another node.
    const bool closed = zxid <= entry.deleted_at && !question.permissions.allow(*entry.deleted_with, wire::kRead);
    return closed ? Verdict::kDoubt : Verdict::kReadable;
}

AclChanges::Verdict AclChanges::judge_created(const Question& question, std::string_view path,
                                              const wire::AclList& acl) const {
    // Permissions keeps results by the address of the list, which this one has only for a moment.
    if (!acl.empty() && !znode::allowed(acl, wire::kRead, question.permissions.identities())) return Verdict::kHidden;
    if (entry_of(path).set_at < question.zxid) return Verdict::kReadable;
    const auto* node = question.state.tree.find(path);
    return node && node->czxid == question.zxid && node->aversion() == 0 ? Verdict::kReadable : Verdict::kDoubt;
}

}  // namespace zabd::core
