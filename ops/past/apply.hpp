// Makes a subtree equal to a directory of files. That is an undo whose earlier state are the files.
//
// Rules     - No ACL changes. A new node gets that of its parent, so it is never more open than its place.
//           - A directory that states no data leaves those of its node alone.
//           - Nodes without a file stay unless `deletes` is set. Even then those stay that programs coordinate with:
//             ephemerals, lock paths, containers, TTL nodes, queues, and their ancestors. So no counter starts again.
//           - The transaction checks the unchanged nodes too, so that two applies cannot leave a mix of their files.
//             If there are too many for that, the subtree is compared again afterwards.
// Errors    subtree::Failure is thrown. The references must outlive the coroutines.
#pragma once

#include "ops/past/undo.hpp"
#include "ops/subtree/directory.hpp"
#include "ops/subtree/tree.hpp"

namespace zabd::ops::past {

struct ApplyOptions {
    std::string root;
    subtree::Exclusions exclusions{};
    std::optional<wire::AclList> acl{};  // of new nodes, in place of their parents'
    bool deletes = false;
    bool with_deleted_data = false;  // in the plan, to show them
};

struct ApplyPlan {
    UndoPlan writes;                         // deletes come last, so that a failure in between loses nothing
    std::vector<UndoStep> checks;            // of the nodes that have a file or a directory, and are not written
    std::size_t matched = 0;                 // nodes below the root that have one
    std::vector<std::string> surplus;        // without a file, so `deletes` deletes them
    std::vector<std::string> in_use;         // without a file, but they stay. Only the topmost, and no ephemerals
    std::vector<std::string> with_data;      // their directories state none
    std::set<std::string> matched_patterns;  // of the exclusions, by a file or a node
    bool root_exists = false;
    std::size_t parent_acl_bytes = 0;  // of the longest ACL that a new node inherits
};

/// Reads the subtree as it is now.
boost::asio::awaitable<ApplyPlan> prepare_apply(client::Client& client, const subtree::DirectoryNodes& files,
                                                const ApplyOptions& options);

/// In parts, it first asks the server what it would refuse, as an import does.
boost::asio::awaitable<void> write_apply(subtree::Tree& tree, const subtree::DirectoryNodes& files,
                                         const ApplyOptions& options, const ApplyPlan& plan, UndoMode mode);

}  // namespace zabd::ops::past
