#include "znode/credential_changes.hpp"

#include "znode/super_password.hpp"

#include <algorithm>

namespace zabd::znode {

std::string NewCredentialNode::why_refused(SessionId session, Identities creator) const {
    const bool is_top = path == kCredentialsPath;
    if (acl != credentials_acl() || (!is_top && parent_acl != acl))
        return "it and its parent need the ACL token:operator:cdrwa";
    if (owner == static_cast<std::int64_t>(session) && path == end_mark_path(session)) return {};
    if (owner != kPersistentOwner || (!is_top && parent_path(path) != kCredentialsPath))
        return "a credential is a persistent child of " + std::string(kCredentialsPath);
    const auto credential = parse_credential(base_name(path), data);
    if (credential && credential->kind == Credential::Kind::kToken && credential->name == kSuperPasswordName &&
        std::ranges::count(creator, "super", &wire::Id::scheme) == 0)
        return "the name super is for the super user's password";
    return {};
}

std::string CredentialChanges::check(std::string_view fingerprint, std::optional<std::string_view> data) {
    if (restricted_.contains(fingerprint)) return "a transaction changes a credential once";
    const auto* former = credentials_.table().find(fingerprint);
    if (!data) {
        if (!former) return {};
        const bool is_over = former->revoked || (former->expires && now_ >= *former->expires);
        if (former->kind != Credential::Kind::kToken) return "deleting it could let a revoked credential in again";
        if (!is_over) return "it is valid. Use zabctl credential revoke";
        restricted_.emplace(fingerprint);
        return {};
    }
    const auto credential = parse_credential(fingerprint, *data);
    if (!credential) return credential.error().where;
    if (auto why = former ? check_change(*former, *credential) : check_new(*credential); !why.empty()) return why;
    const auto forever = WallTime{INT64_MAX};
    const bool shortens = former && credential->expires.value_or(forever) < former->expires.value_or(forever);
    if ((credential->revoked || shortens) && is_operators(fingerprint) && !has_other_operator(fingerprint))
        return "it is the last operator's token. Issue another first: zabctl credential issue NAME --role operator";
    if (former || credential->revoked) restricted_.emplace(fingerprint);
    return {};
}

std::string CredentialChanges::check_new(const Credential& credential) const {
    if (credential.revoked) return {};
    if (credentials_.table().size() >= kCredentialsMax)
        return "there may be " + std::to_string(kCredentialsMax) + " credentials at most. Delete expired tokens";
    const auto* same =
        credential.kind == Credential::Kind::kToken ? credentials_.token_named(credential.name) : nullptr;
    if (!same || (same->role == credential.role && same->tenant == credential.tenant)) return {};
    return "the name " + credential.name + " belongs to the " +
           (same->tenant.empty() ? "role " + std::string(name_of(same->role)) : "tenant " + same->tenant);
}

std::string CredentialChanges::check_change(const Credential& former, const Credential& credential) const {
    if (former.revoked && (!credential.revoked || *credential.revoked < *former.revoked))
        return "a revocation is final. Issue a new credential";
    auto allowed = former;
    allowed.expires = credential.expires;
    allowed.revoked = credential.revoked;
    return allowed == credential ? "" : "only the expiry of a credential can change";
}

bool CredentialChanges::is_operators(std::string_view fingerprint) const {
    const auto check = credentials_.table().check_token(fingerprint, files_, now_);
    return check.verdict == TokenCheck::Verdict::kValid && check.role == Role::kOperator;
}

bool CredentialChanges::has_other_operator(std::string_view fingerprint) const {
    const auto remains = [&](const auto& other) {
        return other.role == Role::kOperator && other.fingerprint != fingerprint &&
               !restricted_.contains(other.fingerprint) && is_operators(other.fingerprint);
    };
    bool found = std::ranges::any_of(files_, remains);
    credentials_.table().for_each([&](const Credential& other) {
        found = found || remains(other);
        return !found;
    });
    return found;
}

}  // namespace zabd::znode
