// The writes that make a subtree what it was.
//
// Left out  Ephemerals belong to their sessions: none is created, changed or deleted, and the parents of living ones stay.
//           Nothing below /zookeeper is touched.
// Sequences A node that is created again counts its children from 0, and a sequential create fails for ever at a name that
//           exists. So the plan creates and deletes a child until the count is above the restored names.
// Effects   none.
#pragma once

#include "backup/past/past.hpp"

namespace zabd::backup {

struct UndoStep {
    enum class Action : std::uint8_t { kSetAcl, kDelete, kCreate, kSetData };  // in this order

    Action action = Action::kCreate;
    PastNode then;            // only the path for kDelete
    PastNode now{};           // empty for kCreate
    std::size_t padding = 0;  // kCreate: how often to create and delete it first, for its parent's count

    /// "create", "delete", "setData" or "setACL".
    [[nodiscard]] std::string_view operation() const;
};

struct UndoPlan {
    static constexpr std::size_t kPaddingMax = 2000;  // in all: it takes room in the transaction

    std::vector<UndoStep> steps;
    std::vector<std::string> notes;  // what does not become as it was
};

/// `then`: the subtree, and those of its ancestors that no longer exist.
[[nodiscard]] UndoPlan plan_undo(std::vector<PastNode> then, const std::vector<PastNode>& now);

}  // namespace zabd::backup
