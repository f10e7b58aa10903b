#include "base/lineage.hpp"

#include "base/text.hpp"

#include <charconv>

namespace zabd {
namespace {

constexpr std::size_t kHistoryDigits = 16;

}  // namespace

std::string history_text(HistoryId id) {
    const auto digits = hex(static_cast<std::uint64_t>(id)).substr(2);
    return std::string(kHistoryDigits - digits.size(), '0') + digits;
}

std::optional<HistoryId> parse_history(std::string_view text) {
    std::uint64_t number = 0;
    const auto* const end = text.data() + text.size();
    if (text.size() != kHistoryDigits || std::from_chars(text.data(), end, number, 16).ptr != end) return std::nullopt;
    return static_cast<HistoryId>(number);
}

}  // namespace zabd
