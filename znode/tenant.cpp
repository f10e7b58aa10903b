#include "znode/tenant.hpp"

#include "base/number.hpp"
#include "base/properties.hpp"
#include "base/text.hpp"
#include "wire/hidden_digests.hpp"
#include "znode/acl_rules.hpp"
#include "znode/credential.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace zabd::znode {
namespace {

struct GrantLevel {
    std::string_view name;
    std::int32_t permissions;
};
constexpr std::array<GrantLevel, 3> kGrantLevels{
    {{"read", kGrantRead}, {"write", kGrantWrite}, {"manage", kGrantManage}}};

struct QuotaField {
    std::string_view name;
    std::optional<std::uint64_t> TenantQuota::* value;
};
constexpr std::array<QuotaField, 2> kQuotaFields{
    {{"quota-nodes", &TenantQuota::nodes}, {"quota-bytes", &TenantQuota::bytes}}};

auto bad_record(std::string why) { return failure(ErrorKind::kBadConfig, std::move(why)); }

std::string in_quotes(std::string_view text) { return "'" + printable(text) + "'"; }

Result<void> set_subtree(Tenant& tenant, std::string_view path) {
    if (!valid_path(path))
        return bad_record(in_quotes(path) + " is not a path" +
                          (!path.starts_with('/') ? ": a path begins with /"
                           : path.ends_with('/')  ? ": remove the / at its end"
                                                  : ""));
    if (path == kRootPath || is_at_or_below(path, kSystemPath))
        return bad_record("a tenant's subtree cannot be / or in /zookeeper");
    if (path.size() > kSubtreeBytesMax || std::cmp_greater(std::ranges::count(path, '/'), kSubtreeDepthMax))
        return bad_record("the path of a subtree may have " + std::to_string(kSubtreeBytesMax) + " bytes and " +
                          std::to_string(kSubtreeDepthMax) + " names at most");
    tenant.subtree = path;
    return {};
}

/// As net/tls/subject.hpp spells one: TYPE=VALUE, joined by ',' or '+'. A backslash escapes these, and outer blanks.
bool is_spelled_as_subject(std::string_view text) {
    constexpr std::array<std::string_view, 9> kTypes{"CN", "C", "L", "ST", "O", "OU", "STREET", "DC", "UID"};
    for (;;) {
        const auto type = take_until("=", text);
        const bool is_numeric = type.contains('.') && type.find_first_not_of("0123456789.") == std::string_view::npos;
        if (is_numeric ? !text.starts_with('#') : std::ranges::count(kTypes, type) == 0) return false;
        std::size_t end = 0;
        char last = ' ';  // a backslash stands for what it escapes
        for (; end < text.size() && text[end] != ',' && text[end] != '+'; end += last == '\\' ? 2U : 1U)
            last = text[end];
        if (last == ' ' || text.starts_with(' ') || end > text.size()) return false;
        if (end == text.size()) return true;
        text.remove_prefix(end + 1);
    }
}

bool ends_with_permissions(std::string_view id) {
    const auto before = id.find_last_not_of("cdrwa");
    return before != std::string_view::npos && before + 1 < id.size() && id[before] == ':';
}

Result<wire::Id> parse_grantee(std::string_view text) {
    auto rest = text;
    const auto scheme = take_until(":", rest);
    wire::AclList list{{wire::kRead, {std::string(scheme), std::string(rest)}}};
    if (scheme == "token" && looks_issued(rest))
        return bad_record("an identity is token:NAME, and not the token itself");
    // A password or an IPv6 address may end so too.
    if (ends_with_permissions(rest) &&
        (scheme == "digest" ? rest.contains("=:") : scheme != "ip" || !normalized_acl(list, {}, {})))
        return bad_record("an identity has no permissions at its end: remove " +
                          in_quotes(rest.substr(rest.rfind(':'))) + ", and grant it read, write or manage");
    if (scheme == "x509" && !is_spelled_as_subject(rest))
        return bad_record(in_quotes(text) +
                          " is no certificate's subject. Write it as `zabctl whoami` prints it, such as "
                          "x509:CN=reports or x509:CN=reports,O=Example");
    if (scheme == "digest" && (wire::hides_digests(list) || !rest.ends_with('=')))
        return bad_record("a digest identity is digest:USER:HASH, with the hash and not the password");
    if (rest.empty() || is_operator(std::span(&list.front().id, 1)) ||
        !normalized_acl(list, {}, {.x509 = true, .sasl = true}))
        return bad_record(
            in_quotes(text) +
            " is none of x509:SUBJECT, sasl:USER, digest:USER:HASH, ip:NETWORK, token:NAME and world:anyone");
    return list.front().id;
}

Result<void> grant(Tenant& tenant, std::string_view grantee, std::int32_t permissions) {
    auto identity = ZABD_TRY(parse_grantee(grantee));
    if (const auto former = std::ranges::find(tenant.grants, identity, &wire::Acl::id); former != tenant.grants.end()) {
        former->permissions = permissions;
        return {};
    }
    if (tenant.grants.size() == kGrantsMax)
        return bad_record("a tenant may have " + std::to_string(kGrantsMax) + " identities at most");
    tenant.grants.push_back({permissions, std::move(identity)});
    return {};
}

/// A digest may be named by its user alone, as it is shown.
Result<void> revoke(Tenant& tenant, std::string_view grantee) {
    const auto removed = std::erase_if(tenant.grants, [&](const wire::Acl& entry) {
        const auto scheme = entry.id.scheme + ":";
        return grantee == scheme + entry.id.id || grantee == scheme + std::string(public_id(entry.id));
    });
    if (removed == 0) return bad_record(in_quotes(grantee) + " has no grant");
    return {};
}

Result<void> set_amount(std::optional<std::uint64_t>& amount, std::string_view key, std::string_view value,
                        std::uint64_t min) {
    if (value == "none") {
        amount.reset();
        return {};
    }
    amount = ZABD_TRY(parse_limit(key, value, min));
    return {};
}

}  // namespace

std::string_view level_needed(std::int32_t permissions) {
    const auto has_one = [&](const GrantLevel& level) { return (level.permissions & permissions) != 0; };
    return std::ranges::find_if(kGrantLevels, has_one)->name;
}

std::string_view level_of(const wire::Acl& grant) {
    return std::ranges::find(kGrantLevels, grant.permissions, &GrantLevel::permissions)->name;
}

Tenant default_tenant(std::string_view name) {
    const std::string text(name);
    return {.name = text, .subtree = "/" + text, .grants = {{kGrantManage, {"x509", "CN=" + text}}}};
}

Result<void> set_tenant_field(Tenant& tenant, std::string_view key, std::string_view value) {
    if (value != trimmed(value) || std::ranges::any_of(value, [](char c) { return c >= 0 && c < ' '; }))
        return bad_record(in_quotes(value) + " has a control character, or a blank at its end");
    if (key == "subtree") return set_subtree(tenant, value);
    if (key == "revoke") return revoke(tenant, value);
    if (const auto* level = std::ranges::find(kGrantLevels, key, &GrantLevel::name); level != kGrantLevels.end())
        return grant(tenant, value, level->permissions);
    if (const auto* field = std::ranges::find(kLimitFields, key, &LimitField::name); field != kLimitFields.end())
        return set_amount(tenant.limits.*field->value, key, value, field->min);
    if (const auto* field = std::ranges::find(kQuotaFields, key, &QuotaField::name); field != kQuotaFields.end())
        return set_amount(tenant.quota.*field->value, key, value, 0);
    return bad_record(in_quotes(key) +
                      " is none of subtree, read, write, manage, requests, bytes, sessions, watches, ephemerals, "
                      "quota-nodes and quota-bytes");
}

ParsedTenant parse_tenant(std::string_view name, std::string_view text) {
    ParsedTenant parsed{.tenant = {.name = std::string(name)}, .fault = {}};
    if (!is_rule_name(name))
        parsed.fault = in_quotes(name) + " is not a name for a tenant: use 1 to 64 letters, digits, '-' and '_'";
    if (text.size() > kTenantBytesMax) {
        parsed.fault = "a tenant's record may have " + std::to_string(kTenantBytesMax >> 10) + " KiB at most";
        return parsed;
    }
    text = without_byte_order_mark(text);
    for (std::size_t number = 1; !text.empty(); ++number) {
        auto line = trimmed(take_until("\n", text), " \t\r");
        if (line.empty() || line.starts_with('#')) continue;
        const auto key = trimmed(take_until("=", line));
        const auto set = key == "subtree" && !parsed.tenant.subtree.empty()
                             ? bad_record("a tenant has one subtree")
                             : set_tenant_field(parsed.tenant, key, trimmed(line));
        if (!set && !parsed.fault) parsed.fault = "line " + std::to_string(number) + ": " + set.error().where;
    }
    if (parsed.tenant.subtree.empty() && !parsed.fault) parsed.fault = "subtree=PATH is missing";
    return parsed;
}

std::string text_of(const Tenant& tenant) {
    std::string text;
    const auto add = [&](std::string_view key, const std::string& value) {
        text.append(key).append("=" + value + "\n");
    };
    add("subtree", tenant.subtree);
    for (const auto& entry : tenant.grants) add(level_of(entry), entry.id.scheme + ":" + entry.id.id);
    for (const auto& field : kLimitFields)
        if (const auto& amount = tenant.limits.*field.value) add(field.name, std::to_string(*amount));
    for (const auto& field : kQuotaFields)
        if (const auto& amount = tenant.quota.*field.value) add(field.name, std::to_string(*amount));
    return text;
}

std::string record_path(std::string_view name) { return child_path(kTenantsPath, name); }

}  // namespace zabd::znode
