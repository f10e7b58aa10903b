// Reverts a subtree to an earlier state through a client's session, with that session's permissions.
//
// All steps are one multi, conditional on the versions that prepare_undo() read. A multi cannot set an ACL, so the ACLs
// of existing nodes are set before it, and rolled back if it fails.
//
// Errors    UndoFailure. The references must outlive the coroutines.
#pragma once

#include "ops/past/undo_plan.hpp"
#include "ops/subtree/node_steps.hpp"

#include <boost/asio/awaitable.hpp>

#include <expected>
#include <system_error>

namespace zabd::ops::past {

struct UndoFailure {
    std::error_code error;  // of the client
    std::string path{};     // empty: the whole transaction
    std::string effect = "nothing was changed";
};

/// Reads the subtree as it is now. Refuses /zookeeper and what is below it.
boost::asio::awaitable<std::expected<UndoPlan, UndoFailure>> prepare_undo(client::Client& client, std::string path,
                                                                          const Past& past);

enum class UndoMode : std::uint8_t { kAtomic, kInParts };  // kInParts: if one request is too small

[[nodiscard]] bool is_one_transaction(const UndoPlan& plan, subtree::Bounds bounds);

/// nullopt: done.
boost::asio::awaitable<std::optional<UndoFailure>> write_undo(client::Client& client, const UndoPlan& plan,
                                                              UndoMode mode, subtree::Bounds bounds);

}  // namespace zabd::ops::past
