// A change of a node, for readers without a session (shared_watches.hpp).
#pragma once

#include "znode/acl_rules.hpp"
#include "znode/acl_table.hpp"

#include <cstdint>
#include <string>

namespace zabd::core {

struct NodeEvent {
    enum class Type : std::uint8_t { kCreated, kDeleted, kData, kAcl, kChildren };

    Type type = Type::kData;
    std::string path;
    bool of_child = false;  // the watched node is the parent of `path`
    // A reader needs READ permission in both. Null: everybody has it.
    znode::SharedAcl acl{};
    znode::SharedAcl parent_acl{};

    [[nodiscard]] bool is_visible_to(znode::Identities identities) const {
        return (!acl || znode::allowed(*acl, wire::kRead, identities)) &&
               (!parent_acl || znode::allowed(*parent_acl, wire::kRead, identities));
    }
    friend bool operator==(const NodeEvent&, const NodeEvent&) = default;
};

}  // namespace zabd::core
