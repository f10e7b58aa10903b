// Rate limits and other limits for tenants, as operators write them: in zoo.cfg, and one to a line in the node
// kLimitsPath.
//
//   batch=requests=1000 bytes=1048576 for address 10.1.0.0/16
//   everybody=sessions=50 watches=100000 for address *
//   users=ephemerals=1000 for identity digest:*
//   jobs=requests=200 ephemerals=5000 for subtree /jobs
//
// - A tenant is all clients or paths that a rule's "for" clause matches. They share its limits. With *, each address or
//   each identity of the scheme is a separate tenant. The clause extends to the end of the line, so it may contain
//   spaces.
// - Digest identities are named by their user. Anybody may claim a user with any password, so each password is a tenant
//   of its own.
//
// Errors    ErrorKind::kBadConfig, with a sentence that says what is wrong. Text from the rule is escaped in it.
#pragma once

#include "base/result.hpp"
#include "wire/acl.hpp"
#include "znode/acl_rules.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::znode {

/// Each request is compared with the rules for subtrees, so there are not many.
inline constexpr std::size_t kLimitRulesMax = 100;

/// nullopt: no limit. A rate is at least 1.
struct Limits {
    std::optional<std::uint64_t> requests{};  // per second
    std::optional<std::uint64_t> bytes{};     // per second, of requests and their replies
    std::optional<std::uint64_t> sessions{};
    std::optional<std::uint64_t> watches{};  // paths that a connection watches
    std::optional<std::uint64_t> ephemerals{};

    friend bool operator==(const Limits&, const Limits&) = default;
};
struct LimitField {
    std::string_view name;
    std::optional<std::uint64_t> Limits::* value;
    std::uint64_t min;
};
inline constexpr std::array<LimitField, 5> kLimitFields{{{"requests", &Limits::requests, 1},
                                                         {"bytes", &Limits::bytes, 1},
                                                         {"sessions", &Limits::sessions, 0},
                                                         {"watches", &Limits::watches, 0},
                                                         {"ephemerals", &Limits::ephemerals, 0}}};
/// The value of NAME=VALUE.
[[nodiscard]] Result<std::uint64_t> parse_limit(std::string_view name, std::string_view value, std::uint64_t min);

/// A rule for a subtree cannot limit sessions.
struct LimitRule : Limits {
    enum class Of : std::uint8_t { kAddress, kIdentity, kSubtree } of = Of::kAddress;
    std::string tenant;  // "10.1.0.0/16", "sasl:bob", "/jobs"

    friend bool operator==(const LimitRule&, const LimitRule&) = default;
};

/// By their names.
using LimitRules = std::map<std::string, LimitRule>;

/// Letters, digits, '-' and '_', at most 64.
[[nodiscard]] bool is_rule_name(std::string_view name);
/// `text` is what follows the name and its '='.
[[nodiscard]] Result<LimitRule> parse_limit_rule(std::string_view text);
[[nodiscard]] std::string text_of(const LimitRule& rule);

struct ParsedLimitRules {
    LimitRules rules;
    std::optional<std::string> fault;  // of the first line that was left out, with its number
};
/// Parses the data of kLimitsPath. Empty lines and those that begin with '#' are ignored.
[[nodiscard]] ParsedLimitRules parse_limit_rules(std::string_view text);
[[nodiscard]] std::string text_of(const LimitRules& rules);

/// For an address or identity rule: the keys of the tenants that a client belongs to. A key may contain a password
/// hash.
[[nodiscard]] std::vector<std::string> tenants_of(const LimitRule& rule, Identities identities);

// Sets or removes one rule in the data of kLimitsPath. For zabctl and the admin endpoint.
//
// Rules     A rule that is set takes the place of the old one, or else comes last. Further rules of that name are
//           dropped. All other lines stay as they are, also comments and lines that do not parse.
// Use       The caller writes the result with the version that it has read, and retries after a conflict.

/// How often a caller retries. Each conflict means that another operator's change has been made.
inline constexpr int kLimitChangeAttemptsMax = 100;

struct LimitChange {
    std::string name;
    std::optional<LimitRule> rule;  // nullopt: remove it

    /// The error is a sentence for the operator.
    [[nodiscard]] static Result<LimitChange> parse(std::string_view name, const std::optional<std::string>& rule);
};

struct LimitChangeRefusal {
    enum class Reason : std::uint8_t { kNoSuchRule, kTooManyRules } reason;
    std::string message;
};

/// `lines` is empty if the node does not exist.
[[nodiscard]] std::expected<std::string, LimitChangeRefusal> changed_limit_lines(std::string_view lines,
                                                                                 const LimitChange& change);

/// For creating the node: nobody may add children. The server itself decides who may change it.
[[nodiscard]] wire::AclList limits_node_acl();

}  // namespace zabd::znode
