// What the holder of a token may do. A reader's connection cannot write. An operator is exempt from tenants, but not from
// ACLs.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>

namespace zabd::znode {

enum class Role : std::uint8_t { kApplication, kReader, kOperator };
inline constexpr std::array<std::string_view, 3> kRoleNames{"application", "reader", "operator"};

[[nodiscard]] inline std::string_view name_of(Role role) { return kRoleNames.at(std::to_underlying(role)); }

[[nodiscard]] inline std::optional<Role> role_named(std::string_view name) {
    const auto* found = std::ranges::find(kRoleNames, name);
    return found == kRoleNames.end() ? std::nullopt : std::optional(static_cast<Role>(found - kRoleNames.begin()));
}

}  // namespace zabd::znode
