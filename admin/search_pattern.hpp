// The pattern of a search. Matching takes linear time for every pattern: RE2 never backtracks, so a caller cannot block
// the server with a regular expression.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace re2 {
class RE2;
}

namespace zabd::admin {

enum class Match : std::uint8_t {
    kSubstring,  // anywhere in the text, ignoring case
    kGlob,       // the whole text, ignoring case: * and ? do not match /, ** does; [a-z], [!a-z], \x
    kRegex,      // anywhere in the text, RE2 syntax; (?i) ignores case
};

/// From the parameter match; without it, kSubstring. Throws BadRequest.
[[nodiscard]] Match match_of(const std::optional<std::string>& name);

class SearchPattern {
public:
    static constexpr std::size_t kBytesMax = 1000;

    /// Throws BadRequest if the pattern is empty, invalid, not UTF-8, longer than kBytesMax, or needs too much memory.
    SearchPattern(std::string_view pattern, Match match);
    ~SearchPattern();
    SearchPattern(const SearchPattern&) = delete;
    SearchPattern& operator=(const SearchPattern&) = delete;

    [[nodiscard]] bool matches(std::string_view text) const;

private:
    std::unique_ptr<re2::RE2> regex_;
    bool full_match_ = false;
};

/// Converts a glob to RE2's syntax.
[[nodiscard]] std::string regex_of_glob(std::string_view glob);

}  // namespace zabd::admin
