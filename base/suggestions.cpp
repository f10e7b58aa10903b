#include "base/suggestions.hpp"

#include "base/text.hpp"

#include <algorithm>
#include <numeric>
#include <utility>
#include <vector>

namespace zabd {
namespace {

/// The edit distance: how many characters to change, insert or delete.
std::size_t edit_distance(std::string_view from, std::string_view to) {
    std::vector<std::size_t> row(to.size() + 1);
    std::iota(row.begin(), row.end(), std::size_t{0});
    for (std::size_t i = 0; i < from.size(); ++i) {
        auto diagonal = std::exchange(row[0], i + 1);
        for (std::size_t j = 0; j < to.size(); ++j) {
            const auto changed = diagonal + (from[i] == to[j] ? 0 : 1);
            diagonal = row[j + 1];
            row[j + 1] = std::min({changed, row[j] + 1, diagonal + 1});
        }
    }
    return row.back();
}

}  // namespace

std::string closest_name(std::string_view typed, std::span<const std::string> names) {
    constexpr std::size_t kEditsMax = 2;
    std::string best;
    auto fewest = std::min(kEditsMax, typed.size() / 2) + 1;
    for (const auto& name : names) {
        if (typed.size() > name.size() + kEditsMax) continue;
        const auto edits = edit_distance(lowered(typed), lowered(name));
        if (edits >= fewest) continue;
        fewest = edits;
        best = name;
    }
    return best;
}

std::string shell_word(std::string_view word) {
    if (!word.empty() && lowered(word).find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789/._-:,") == word.npos)
        return std::string(word);
    std::string text = "'";
    for (const char letter : word) text += letter == '\'' ? std::string(R"('\'')") : std::string(1, letter);
    return text + "'";
}

}  // namespace zabd
