// Validation and splitting of znode paths.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace zabd::znode {

/// Paths that cannot be deleted, even by super.
inline constexpr std::string_view kRootPath = "/";
inline constexpr std::string_view kSystemPath = "/zookeeper";
inline constexpr std::string_view kQuotaPath = "/zookeeper/quota";
inline constexpr std::string_view kConfigPath = "/zookeeper/config";

/// Holds the rules with limits that were set at run time (limit_rules.hpp). It exists only if somebody has created it.
inline constexpr std::string_view kLimitsPath = "/zookeeper/zabd_limits";
/// Its children are the records of the tenants (tenant.hpp). Once it has been created, it cannot be deleted.
inline constexpr std::string_view kTenantsPath = "/zookeeper/zabd_tenants";
/// Its children are the ensemble's credentials (credential.hpp).
inline constexpr std::string_view kCredentialsPath = "/zookeeper/zabd_credentials";

/// Whether the path begins as these three do.
[[nodiscard]] inline bool is_own_node(std::string_view path) { return path.starts_with("/zookeeper/zabd_"); }

/// ZooKeeper's full rules: absolute; no empty, "." or ".." component; no trailing slash; no control, surrogate,
/// private-use or special character; no character above U+FFFF; well-formed UTF-8.
[[nodiscard]] bool valid_path(std::string_view path);

/// The first check of create and delete: there is a slash somewhere, and no NUL.
[[nodiscard]] bool has_slash_and_no_nul(std::string_view path);

/// Is it one of the four paths that cannot be deleted?
[[nodiscard]] bool special_path(std::string_view path);

/// The part before the last slash, or "/" for a child of the root. The path must contain a slash.
[[nodiscard]] std::string_view parent_path(std::string_view path);
/// The part after the last slash.
[[nodiscard]] std::string_view base_name(std::string_view path);
/// The root's path may also be "".
[[nodiscard]] std::string child_path(std::string_view parent, std::string_view name);

/// Is the path `top`, or below it?
[[nodiscard]] bool is_at_or_below(std::string_view path, std::string_view top);

/// The suffix of a sequential node: the parent's count of creations as "%010d".
[[nodiscard]] std::string sequence_suffix(std::int32_t creations);

}  // namespace zabd::znode
