// Persistent watches that belong to no session. All HTTP requests that wait for a node share one.
//
// They fire on the same triggers as clients' watches, but have their own table: they may cover a node's children, see
// changes of ACLs, and leave the check of permissions to each reader.
//
// Rules     An event shows no more than reading would. Everybody may know that a node exists, and whether it is
//           readable. Its data and children need READ permission, and so does the name of a child in its parent.
// Bounds    A change costs two look-ups, however many requests wait. The shell limits the number of watches.
#pragma once

#include "core/clients/node_event.hpp"
#include "core/context.hpp"
#include "core/inputs.hpp"

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace zabd::core {

class SharedWatches {
public:
    explicit SharedWatches(const CoreContext& core) : core_(core) {}

    void on(const SetSharedWatch& watch);
    /// Fires for StateMachine::changes().
    void applied(const Applied& applied, Outputs& out) const {
        if (!scopes_.empty()) fire_all(applied, out);
    }
    /// The tree has changed without events.
    void skipped(Outputs& out) const;

private:
    struct Change {
        NodeEvent::Type type;
        std::string_view path;
        AclId acl = AclId::kOpen;
        std::optional<AclId> parent_acl{};  // nullopt: as in the tree
    };
    void fire_all(const Applied& applied, Outputs& out) const;
    void fire(Change change, Outputs& out) const;
    [[nodiscard]] znode::SharedAcl restriction(AclId acl) const;

    CoreContext core_;
    std::map<std::string, WatchScope, std::less<>> scopes_;
};

}  // namespace zabd::core
