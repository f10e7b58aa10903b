#include "znode/credentials.hpp"

#include "base/assert.hpp"
#include "base/text.hpp"
#include "znode/tree.hpp"

namespace zabd::znode {
namespace {

std::optional<CredentialTable::Entry> credential_in(const Node* node, const AclTable& acls) {
    if (!node || acls.list(node->acl) != credentials_acl()) return std::nullopt;
    auto credential = parse_credential(node->name(), node->data.view());
    if (credential) return CredentialTable::Entry{*std::move(credential), node->mzxid()};
    if (!is_fingerprint(node->name())) return std::nullopt;
    // A later release may have written it. On a doubt, whatever has this fingerprint is refused.
    return CredentialTable::Entry{{.kind = Credential::Kind::kFileToken,
                                   .fingerprint = std::string(node->name()),
                                   .revoked = WallTime{node->mtime_ms()}},
                                  node->mzxid()};
}

}  // namespace

std::string end_mark_path(SessionId session) { return child_path(kCredentialsPath, "ended-" + hex(session)); }

Credentials::Credentials(const Tree& tree, const AclTable& acls) {
    const auto* records = tree.find(kCredentialsPath);
    if (!records) return;
    std::vector<CredentialTable::Entry> entries;
    tree.for_each_child(*records, [&](const Node& record) {
        auto entry = credential_in(&record, acls);
        if (!entry) return;
        if (entry->kind == Credential::Kind::kToken) tokens_.emplace(entry->name, entry->fingerprint);
        entries.push_back(*std::move(entry));
    });
    table_ = CredentialTable(std::move(entries));
}

void Credentials::update(const Tree& tree, const AclTable& acls, std::string_view path, Zxid zxid) {
    changed_at_ = zxid;
    const auto fingerprint = base_name(path);
    if (parent_path(path) != kCredentialsPath || !is_fingerprint(fingerprint)) return;
    auto entry = credential_in(tree.find(path), acls);
    const auto* former = table_.find(fingerprint);
    if (former || (entry && entry->revoked)) restricted_at_ = zxid;
    if (former) tokens_.erase({former->name, former->fingerprint});
    if (entry && entry->kind == Credential::Kind::kToken) tokens_.emplace(entry->name, entry->fingerprint);
    table_ = table_.with(fingerprint, std::move(entry));
}

const Credential* Credentials::token_named(std::string_view name) const {
    const auto first = tokens_.lower_bound({std::string(name), {}});
    return first != tokens_.end() && first->first == name ? table_.find(first->second) : nullptr;
}

bool Credentials::has_end_mark(const Tree& tree, SessionId session) const {
    const auto* mark = table_.size() == 0 ? nullptr : tree.find(end_mark_path(session));
    return mark && mark->owner() == static_cast<std::int64_t>(session);
}

void Credentials::check_invariants(const Tree& tree, const AclTable& acls) const {
    const Credentials read(tree, acls);
    ZABD_ASSERT(read.table_.size() == table_.size() && read.tokens_ == tokens_);
    read.table_.for_each([&](const CredentialTable::Entry& entry) {
        const auto* known = table_.find(entry.fingerprint);
        ZABD_ASSERT(known && *known == entry && known->changed_at == entry.changed_at);
        return true;
    });
}

}  // namespace zabd::znode
