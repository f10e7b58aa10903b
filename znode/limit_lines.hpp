// Sets or removes one rule in the data of kLimitsPath (limit_rules.hpp). For zabctl and the admin endpoint.
//
// Lines     A rule that is set takes the place of the old one, or else comes last. Further rules of that name are
//           dropped. All other lines stay as they are, also comments and lines that do not parse.
// Races     The caller writes the result with the version that it has read, and starts again after a conflict.
#pragma once

#include "base/result.hpp"
#include "wire/acl.hpp"
#include "znode/limit_rules.hpp"

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>

namespace zabd::znode {

/// How often a caller starts again. Each conflict means that another operator's change has been made.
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
