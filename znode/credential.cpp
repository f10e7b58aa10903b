#include "znode/credential.hpp"

#include "base/number.hpp"
#include "base/text.hpp"
#include "znode/acl_rules.hpp"
#include "znode/limit_rules.hpp"
#include "znode/path.hpp"

#include <openssl/sha.h>

#include <algorithm>
#include <array>
#include <utility>

namespace zabd::znode {
namespace {

constexpr std::array<std::string_view, 4> kKindNames{"token", "file-token", "certificate", "subject"};
constexpr std::size_t kSubjectBytesMax = 4096;

auto bad_credential(std::string why) { return failure(ErrorKind::kBadConfig, std::move(why)); }

std::optional<Credential::Kind> kind_named(std::string_view name) {
    const auto* found = std::ranges::find(kKindNames, name);
    if (found == kKindNames.end()) return std::nullopt;
    return static_cast<Credential::Kind>(found - kKindNames.begin());
}

bool is_lower_hex(std::string_view text, std::size_t bytes) {
    return text.size() == 2 * bytes && text.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

/// The value is not repeated, because a token may have been put there by mistake.
Result<void> set_credential_field(Credential& credential, std::string_view key, std::string_view value) {
    const auto set = [&](auto& field, const auto& parsed) -> Result<void> {
        if (!parsed) return bad_credential("its " + std::string(key) + " is not valid");
        field = *parsed;  // NOLINT(bugprone-optional-value-conversion): only some fields are optional
        return {};
    };
    const auto ms = parse_number<std::int64_t>(value);
    const auto time = ms && *ms >= 0 ? std::optional(WallTime{*ms}) : std::nullopt;
    if (key == "kind") return set(credential.kind, kind_named(value));
    if (key == "name") return set(credential.name, std::optional(value));
    if (key == "role") return set(credential.role, role_named(value));
    if (key == "tenant") return set(credential.tenant, is_rule_name(value) ? std::optional(value) : std::nullopt);
    if (key == "issued") return set(credential.issued, time);
    if (key == "expires") return set(credential.expires, time);
    if (key == "revoked") return set(credential.revoked, time);
    return bad_credential("a line is none of kind, name, role, tenant, issued, expires and revoked");
}

Result<void> check_credential(const Credential& credential) {
    using enum Credential::Kind;
    const auto& name = credential.name;
    if (credential.kind == kToken && (!is_token_name(name) || role_named(name)))
        return bad_credential(
            "a token's name has 1 to 64 letters, digits and - _ . @, and is not application, reader or operator");
    if (name.size() > kSubjectBytesMax || std::ranges::any_of(name, [](char c) { return c >= 0 && c < ' '; }))
        return bad_credential("its name is too long, or has a control character");
    if (!credential.tenant.empty() && credential.role != Role::kApplication)
        return bad_credential("a credential has a role or a tenant, not both");
    if ((credential.kind == kFileToken || credential.kind == kSubject) && !credential.revoked)
        return bad_credential("such a record only revokes");
    if (credential.kind == kSubject && credential.fingerprint != fingerprint_of_subject(name))
        return bad_credential("the fingerprint is not that of the subject");
    return {};
}

}  // namespace

std::string_view name_of(Credential::Kind kind) { return kKindNames.at(std::to_underlying(kind)); }

bool expires_soon(const Credential& credential, WallTime now) {
    constexpr Millis kNotice = std::chrono::days(14);
    return !credential.revoked && credential.expires > now &&
           credential.expires <= WallTime{std::to_underlying(now) + kNotice.count()};
}

Result<Credential> parse_credential(std::string_view fingerprint, std::string_view text) {
    if (!is_fingerprint(fingerprint)) return bad_credential("the name of its node is no fingerprint");
    Credential credential{.fingerprint = std::string(fingerprint)};
    while (!text.empty()) {
        auto line = take_until("\n", text);
        const auto key = take_until("=", line);
        ZABD_TRY(set_credential_field(credential, key, line));
    }
    ZABD_TRY(check_credential(credential));
    return credential;
}

std::string text_of(const Credential& credential) {
    std::string text;
    const auto add = [&](std::string_view key, std::string_view value) {
        text.append(key).append("=").append(value).append("\n");
    };
    const auto add_time = [&](std::string_view key, std::optional<WallTime> time) {
        if (time) add(key, std::to_string(std::to_underlying(*time)));
    };
    add("kind", name_of(credential.kind));
    add("name", credential.name);
    add("role", name_of(credential.role));
    if (!credential.tenant.empty()) add("tenant", credential.tenant);
    add_time("issued", credential.issued);
    add_time("expires", credential.expires);
    add_time("revoked", credential.revoked);
    return text;
}

std::string credential_path(std::string_view fingerprint) { return child_path(kCredentialsPath, fingerprint); }

const wire::AclList& credentials_acl() {
    static const wire::AclList acl{{wire::kAllPermissions, {"token", "operator"}}};
    return acl;
}

std::string fingerprint_of(std::string_view bytes) {
    std::array<unsigned char, SHA256_DIGEST_LENGTH> hash{};
    SHA256(reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size(), hash.data());
    return hex_of_bytes({reinterpret_cast<const char*>(hash.data()), hash.size()});
}

/// No token has a line break, so none has such a fingerprint.
std::string fingerprint_of_subject(std::string_view subject) {
    return fingerprint_of(std::string("subject\n").append(subject));
}

bool is_fingerprint(std::string_view text) { return is_lower_hex(text, SHA256_DIGEST_LENGTH); }

bool looks_issued(std::string_view token) {
    return token.starts_with(kTokenPrefix) && is_lower_hex(token.substr(kTokenPrefix.size()), kTokenRandomBytes);
}

PresentedCertificate PresentedCertificate::of(std::string key, std::string subject, WallTime begins, WallTime expires) {
    auto fingerprint = fingerprint_of_subject(subject);
    return {std::move(key), std::move(subject), std::move(fingerprint), begins, expires};
}

}  // namespace zabd::znode
