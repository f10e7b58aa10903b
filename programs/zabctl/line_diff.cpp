#include "programs/zabctl/line_diff.hpp"

#include "base/utf8.hpp"
#include "programs/zabctl/terminal_text.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <span>
#include <vector>

namespace zabd::zabctl {
namespace {

using DiffLines = std::span<const std::string_view>;

std::vector<std::string_view> lines_with_ends(std::string_view text) {
    std::vector<std::string_view> lines;
    for (; !text.empty(); text.remove_prefix(lines.back().size()))
        lines.push_back(text.substr(0, std::min(text.find('\n'), text.size() - 1) + 1));
    return lines;
}

std::string marked_lines(char mark, DiffLines lines) {
    std::string text;
    for (const auto line : lines)
        text += mark + for_terminal(line) + (line.ends_with('\n') ? "" : "\n\\ No newline at the end\n");
    return text;
}

/// The indexes of the lines of a longest common subsequence. Empty if its table would be too large.
std::vector<std::pair<std::size_t, std::size_t>> common_lines(DiffLines one, DiffLines other) {
    constexpr std::size_t kCellsMax = 16 << 20;
    const auto width = other.size() + 1;
    if ((one.size() + 1) * width > kCellsMax) return {};
    std::vector<std::uint16_t> lengths((one.size() + 1) * width);  // of the two rests
    const auto length = [&](std::size_t i, std::size_t j) -> auto& { return lengths[i * width + j]; };
    for (auto i = one.size(); i-- > 0;)
        for (auto j = other.size(); j-- > 0;)
            length(i, j) = one[i] == other[j] ? static_cast<std::uint16_t>(length(i + 1, j + 1) + 1)
                                              : std::max(length(i + 1, j), length(i, j + 1));
    std::vector<std::pair<std::size_t, std::size_t>> common;
    for (std::size_t i = 0, j = 0; i < one.size() && j < other.size();) {
        if (one[i] == other[j]) {
            common.emplace_back(i++, j++);
        } else {
            ++(length(i + 1, j) >= length(i, j + 1) ? i : j);
        }
    }
    return common;
}

}  // namespace

std::string line_diff(std::string_view before, std::string_view after) {
    for (const auto value : {before, after})
        if (!is_utf8(value) || value.contains('\0')) return "binary data differ\n";
    const auto lines_before = lines_with_ends(before), lines_after = lines_with_ends(after);
    DiffLines one = lines_before, other = lines_after;
    const auto same = static_cast<std::size_t>(std::ranges::mismatch(one, other).in1 - one.begin());
    one = one.subspan(same);
    other = other.subspan(same);
    while (!one.empty() && !other.empty() && one.back() == other.back()) {
        one = one.first(one.size() - 1);
        other = other.first(other.size() - 1);
    }
    auto common = common_lines(one, other);
    common.emplace_back(one.size(), other.size());
    const auto range = [same](std::size_t begin, std::size_t end) {
        return fmt::format("{},{}", same + begin + (begin == end ? 0 : 1), end - begin);
    };
    std::string text;
    std::size_t i = 0, j = 0;
    for (const auto& [i_end, j_end] : common) {
        if (i != i_end || j != j_end)
            text += fmt::format("@@ -{} +{} @@\n{}{}", range(i, i_end), range(j, j_end),
                                marked_lines('-', one.subspan(i, i_end - i)),
                                marked_lines('+', other.subspan(j, j_end - j)));
        i = i_end + 1;
        j = j_end + 1;
    }
    return text;
}

}  // namespace zabd::zabctl
