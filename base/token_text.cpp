#include "base/token_text.hpp"

#include <algorithm>
#include <cstddef>

namespace zabd {
namespace {

/// The digits of the first token. Empty: there is none.
std::string_view token_digits_in(std::string_view text) {
    constexpr std::string_view kDigits = "0123456789abcdefABCDEF";
    constexpr std::size_t kDigitsMin = 32;
    for (std::size_t begin = 0; (begin = text.find_first_of("_: ", begin)) != text.npos;) {
        const auto before = text.substr(0, ++begin);
        if (!before.ends_with("zabd_") && !before.ends_with("token:") && !before.ends_with("token ")) continue;
        const auto end = std::min(text.find_first_not_of(kDigits, begin), text.size());
        if (end - begin >= kDigitsMin) return text.substr(begin, end - begin);
    }
    return {};
}

}  // namespace

bool has_token(std::string_view text) { return !token_digits_in(text).empty(); }

std::string without_tokens(std::string_view text) {
    std::string shown;
    for (auto digits = token_digits_in(text); !digits.empty(); digits = token_digits_in(text)) {
        const auto before = static_cast<std::size_t>(digits.data() - text.data());
        shown.append(text.substr(0, before)).append("...");
        text.remove_prefix(before + digits.size());
    }
    return shown.append(text);
}

}  // namespace zabd
