#include "wire/acl_text.hpp"

#include <array>
#include <cstddef>

namespace zabd::wire {
namespace {

constexpr std::array<std::int32_t, kPermissionLetters.size()> kBitOfLetter{kCreate, kDelete, kRead, kWrite, kAdmin};

}  // namespace

std::string permission_letters(std::int32_t permissions) {
    std::string letters;
    for (std::size_t i = 0; i < kBitOfLetter.size(); ++i)
        if ((permissions & kBitOfLetter[i]) != 0) letters += kPermissionLetters[i];
    return letters;
}

std::optional<std::int32_t> parse_permissions(std::string_view letters) {
    std::int32_t permissions = 0;
    for (const char letter : letters) {
        const auto at = kPermissionLetters.find(letter);
        if (at == std::string_view::npos) return std::nullopt;
        permissions |= kBitOfLetter[at];
    }
    return permissions;
}

std::string acl_word(const Acl& entry) {
    return entry.id.scheme + ":" + entry.id.id + ":" + permission_letters(entry.permissions);
}

std::optional<AclWord> split_acl_word(std::string_view word) {
    const auto first = word.find(':');
    const auto last = word.rfind(':');
    if (first == last) return std::nullopt;
    return AclWord{.id = {std::string(word.substr(0, first)), std::string(word.substr(first + 1, last - first - 1))},
                   .letters = std::string(word.substr(last + 1))};
}

}  // namespace zabd::wire
