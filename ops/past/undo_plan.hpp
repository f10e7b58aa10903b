// Plans the writes that revert a subtree to an earlier state.
//
// - Ephemerals belong to their sessions: none is created, changed or deleted, and the parents of live ones stay.
//   Nothing below /zookeeper is touched.
// - A node that is created again counts its children from 0, so it would issue sequence numbers a second time. Only
//   creating a child advances the counter. So the plan creates and deletes one until the counter is the highest that
//   the node is known to have had.
//
// Effects   none.
#pragma once

#include "ops/past/past.hpp"

namespace zabd::ops::past {

struct UndoStep {
    enum class Action : std::uint8_t { kSetAcl, kCheck, kDelete, kCreate, kAdvance, kSetData };  // in this order

    Action action = Action::kCreate;
    PastNode then;            // only the path for kCheck, kDelete and kAdvance
    PastNode now{};           // empty for kCreate and kAdvance
    std::size_t padding = 0;  // kAdvance: how often to create and delete a child

    /// "create", "delete", "setData", "setACL", "check" or "advance".
    [[nodiscard]] std::string_view operation() const;
};

struct UndoPlan {
    std::vector<UndoStep> steps;
    std::vector<std::string> notes;  // explain what cannot be reverted

    /// Leaves out the steps that advance counters.
    void reset_counters();
    /// Detects a stale preview: returns the path of the first step that `shown` lacks, or whose node was written since.
    /// nullopt: there is none.
    [[nodiscard]] std::optional<std::string> first_not_in(const UndoPlan& shown) const;
};

/// Whether the name ends with ten digits.
[[nodiscard]] bool looks_sequential(std::string_view path);

/// The first node with sequential children that the plan recreates, although `past` does not include its deletion. Its
/// counter may have risen after the end of `past`. nullopt: there is none.
[[nodiscard]] std::optional<std::string> first_with_unknown_counter(const UndoPlan& plan, const Past& past);

/// `then`: the subtree, and those of its ancestors that no longer exist.
[[nodiscard]] UndoPlan plan_undo(std::vector<PastNode> then, const std::vector<PastNode>& now,
                                 const std::vector<PastCounter>& counters);

}  // namespace zabd::ops::past
