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

struct Lineage {
    HistoryId id = HistoryId::kNone;
    // The rest is set only if a restore or a recovery began the history.
    HistoryId parent = HistoryId::kNone;
    Zxid branched_at{};  // the last transaction that it shares with the parent
    Zxid first{};        // of the state with which it began

    [[nodiscard]] bool restored() const { return first != Zxid{}; }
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
