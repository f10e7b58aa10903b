// A tenant: one team's subtree, the identities that may use it, and its limits.
//
// Format    It is stored as the data of the node kTenantsPath/NAME, one KEY=VALUE to a line:
//
//             subtree=/billing
//             manage=x509:CN=billing
//             write=sasl:invoices
//             read=ip:10.1.0.0/16
//             requests=1000
//             quota-bytes=104857600
//
//           The limits have the names of limit_rules.hpp. An identity is written as in an ACL.
// Errors    ErrorKind::kBadConfig, with a sentence that says what is wrong. Text from the record is escaped in it.
#pragma once

#include "base/result.hpp"
#include "wire/acl.hpp"
#include "znode/limit_rules.hpp"
#include "znode/path.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace zabd::znode {

inline constexpr std::size_t kTenantsMax = 10'000;
inline constexpr std::size_t kGrantsMax = 1000;  // of one tenant
inline constexpr std::size_t kTenantBytesMax = 256 << 10;
inline constexpr std::size_t kSubtreeDepthMax = 32;
inline constexpr std::size_t kSubtreeBytesMax = 1024;

/// The permissions of a grant. Each level includes those before it.
inline constexpr std::int32_t kGrantRead = wire::kRead;
inline constexpr std::int32_t kGrantWrite = wire::kRead | wire::kWrite | wire::kCreate | wire::kDelete;
inline constexpr std::int32_t kGrantManage = wire::kAllPermissions;  // also ACLs, audit records and past states
/// "read", "write" or "manage": the lowest level that has one of these permissions.
[[nodiscard]] std::string_view level_needed(std::int32_t permissions);
/// The name of a grant's level.
[[nodiscard]] std::string_view level_of(const wire::Acl& grant);

/// Counts the subtree's own node too. Bytes are data only. nullopt: no limit.
struct TenantQuota {
    std::optional<std::uint64_t> nodes{};
    std::optional<std::uint64_t> bytes{};

    friend bool operator==(const TenantQuota&, const TenantQuota&) = default;
};

struct Tenant {
    std::string name;
    std::string subtree{};
    wire::AclList grants{};  // one for each identity. None: only operators are admitted
    Limits limits{};         // `sessions` counts the clients that may write
    TenantQuota quota{};

    friend bool operator==(const Tenant&, const Tenant&) = default;
};

/// What `zabd init --client NAME` gives: the subtree /NAME, managed by the certificate CN=NAME.
[[nodiscard]] Tenant default_tenant(std::string_view name);

/// Applies one line of a record. It replaces an earlier value, or the earlier grant of the same identity. A limit or a
/// quota with the value "none" is removed, and so is the grant of the identity after "revoke=".
[[nodiscard]] Result<void> set_tenant_field(Tenant& tenant, std::string_view key, std::string_view value);

struct ParsedTenant {
    Tenant tenant;                     // without the lines that are wrong. Its subtree is valid, or empty
    std::optional<std::string> fault;  // the first
};
/// Empty lines and those that begin with '#' are ignored.
[[nodiscard]] ParsedTenant parse_tenant(std::string_view name, std::string_view text);
[[nodiscard]] std::string text_of(const Tenant& tenant);

/// The name of the tenant whose record is at this path. nullopt: it is no child of kTenantsPath.
[[nodiscard]] inline std::optional<std::string_view> tenant_named_by(std::string_view path) {
    constexpr auto kPrefixBytes = kTenantsPath.size() + 1;
    if (path.size() <= kPrefixBytes || !path.starts_with(kTenantsPath) || path[kTenantsPath.size()] != '/')
        return std::nullopt;
    path.remove_prefix(kPrefixBytes);
    return path.contains('/') ? std::nullopt : std::optional(path);
}
[[nodiscard]] std::string record_path(std::string_view name);

}  // namespace zabd::znode
