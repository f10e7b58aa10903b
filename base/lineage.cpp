#include "base/lineage.hpp"

#include "base/number.hpp"
#include "base/text.hpp"

namespace zabd {
namespace {

constexpr std::size_t kHistoryDigits = 16;

}  // namespace

std::string history_text(HistoryId id) {
    const auto digits = hex(static_cast<std::uint64_t>(id)).substr(2);
    return std::string(kHistoryDigits - digits.size(), '0') + digits;
}

std::optional<HistoryId> parse_history(std::string_view text) {
    const auto number = parse_number<std::uint64_t>(text, 16);
    if (!number || text.size() != kHistoryDigits) return std::nullopt;
    return static_cast<HistoryId>(*number);
}

}  // namespace zabd
