// Access control entries as ZooKeeper's tools write them: "digest:bob:hash:cdrwa". The scheme ends at the first colon,
// and the permissions begin after the last one. The id between them may contain colons and commas.
#pragma once

#include "wire/acl.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace zabd::wire {

inline constexpr std::string_view kPermissionLetters = "cdrwa";

/// In the order of kPermissionLetters. Unknown bits are ignored.
[[nodiscard]] std::string permission_letters(std::int32_t permissions);
/// The letters may come in any order, and more than once. nullopt: one is unknown.
[[nodiscard]] std::optional<std::int32_t> parse_permissions(std::string_view letters);

[[nodiscard]] std::string acl_word(const Acl& entry);

struct AclWord {
    Id id;
    std::string letters;  // unchecked
};
/// nullopt: the word has fewer than two colons.
[[nodiscard]] std::optional<AclWord> split_acl_word(std::string_view word);

}  // namespace zabd::wire
