// Which history a state belongs to, and where that history branched from another one (docs/backup.md).
#pragma once

#include "base/ids.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace zabd {

/// The same zxid means the same transaction only within one history. 0: the history has no id yet.
enum class HistoryId : std::int64_t { kNone = 0 };

/// Why a restore or recovery has begun a history. These are the top four bits of its id, so the mark goes wherever the
/// id goes. Older ids have other values there, and may be of either kind.
enum class Purpose : std::uint8_t { kSuccessor = 2, kDrill = 3 };
inline constexpr int kPurposeShift = 60;
[[nodiscard]] constexpr bool has_purpose(HistoryId restored, Purpose purpose) {
    return static_cast<std::uint64_t>(restored) >> kPurposeShift == static_cast<std::uint64_t>(purpose);
}

struct Lineage {
    HistoryId id = HistoryId::kNone;
    // The rest is set only if a restore or a recovery began the history.
    HistoryId parent = HistoryId::kNone;
    Zxid branched_at{};  // the last transaction that it shares with the parent
    Zxid first{};        // of the state with which it began

    [[nodiscard]] bool restored() const { return first != Zxid{}; }
    [[nodiscard]] bool is(Purpose purpose) const { return restored() && has_purpose(id, purpose); }
    /// Nothing was logged since the restore. `last`: the end of the log.
    [[nodiscard]] bool unused(Zxid last) const { return restored() && last == first; }

    static void fields(auto& self, auto&& visit) { visit(self.id, self.parent, self.branched_at, self.first); }
    friend bool operator==(const Lineage&, const Lineage&) = default;
};

/// 16 hex digits.
[[nodiscard]] std::string history_text(HistoryId id);
/// nullopt: the text has another form.
[[nodiscard]] std::optional<HistoryId> parse_history(std::string_view text);

}  // namespace zabd
