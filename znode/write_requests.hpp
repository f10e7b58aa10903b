// The operations of a client's write, as it has requested them, and what can be told of a write without preparing it.
//
// Use       A decoded operation has views into the request's body.
#pragma once

#include "base/ids.hpp"
#include "wire/keeper.hpp"
#include "wire/opcodes.hpp"
#include "wire/requests.hpp"
#include "znode/tree.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace zabd::znode {

struct Creation {
    wire::CreateRequest node;
    std::int64_t ttl_ms = 0;
    bool open = false;      // the ACL, in place of node.acl
    bool inherits = false;  // likewise: wire::parent_acl()
};

using WriteRecord = std::variant<Creation, wire::VersionedRequest, wire::SetDataRequest, wire::SetAclRequest,
                                 wire::PathRequest, wire::RemoveRecursiveRequest, wire::CheckStatRequest>;

/// What an operation's node must have, besides its version (wire/czxid_conditions.hpp).
struct NodeCondition {
    std::optional<Zxid> czxid{};
    std::optional<std::int32_t> aversion{};

    [[nodiscard]] bool holds(Zxid czxid_found, std::int32_t aversion_found) const {
        return czxid.value_or(czxid_found) == czxid_found && aversion.value_or(aversion_found) == aversion_found;
    }
};

struct RequestedOperation {
    wire::OpCode op = wire::OpCode::kError;
    WriteRecord request;
    NodeCondition condition{};
    std::size_t bytes_after = 0;  // in the body
};

[[nodiscard]] inline bool known(wire::CreateMode mode) {
    return mode >= wire::CreateMode::kPersistent && mode <= wire::CreateMode::kPersistentSequentialTtl;
}
[[nodiscard]] inline bool with_ttl(wire::CreateMode mode) {
    return mode == wire::CreateMode::kPersistentTtl || mode == wire::CreateMode::kPersistentSequentialTtl;
}
[[nodiscard]] inline bool sequential(wire::CreateMode mode) {
    return mode == wire::CreateMode::kPersistentSequential || mode == wire::CreateMode::kEphemeralSequential ||
           mode == wire::CreateMode::kPersistentSequentialTtl;
}
[[nodiscard]] inline bool ephemeral(wire::CreateMode mode) {
    return mode == wire::CreateMode::kEphemeral || mode == wire::CreateMode::kEphemeralSequential;
}

/// createContainer creates a container and never an ephemeral, whatever its flags say. A create with the container flag
/// creates a persistent node. Both as in ZooKeeper.
[[nodiscard]] inline bool makes_ephemeral(wire::OpCode op, wire::CreateMode mode) {
    return op != wire::OpCode::kCreateContainer && ephemeral(mode);
}

/// A write that is no multi. Callers must check in.failed().
[[nodiscard]] RequestedOperation decode_single_request(wire::OpCode op, wire::Decoder& in);
/// nullopt if an operation is malformed or not allowed in a multi, or the end mark is missing.
[[nodiscard]] std::optional<std::vector<RequestedOperation>> decode_multi_request(std::string_view body);
[[nodiscard]] std::string_view requested_path(const RequestedOperation& operation);

/// The paths, as the client wrote them, at which this write would create ephemerals. None if it is malformed.
[[nodiscard]] std::vector<std::string_view> requested_ephemerals(wire::OpCode op, std::string_view body);

/// The write without its czxid conditions (wire/czxid_conditions.hpp), for a leader that may not know them. If one does
/// not hold in `tree`, its operation gets a version that the node does not have, so the leader refuses it as usual.
[[nodiscard]] std::string resolve_czxid_conditions(wire::OpCode op, std::string_view body, const Tree& tree);

/// Whether the multi contains an operation of wire/keeper.hpp.
[[nodiscard]] bool has_keeper_operation(std::string_view multi);

/// Whether ZooKeeper 3.9 can parse this write. If its leader cannot, it proposes the last zxid again, and never commits
/// anything after that.
[[nodiscard]] bool zookeeper_can_parse(wire::OpCode op, std::string_view body);

}  // namespace zabd::znode
