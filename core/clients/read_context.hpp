// What a read or a setWatches works with, and what it returns.
#pragma once

#include "core/clients/client_watches.hpp"
#include "core/context.hpp"
#include "wire/acl.hpp"
#include "wire/error_codes.hpp"
#include "znode/acl_rules.hpp"
#include "znode/apply.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace zabd::core {

inline constexpr std::size_t kStatAndHeaderBytes = 92;  // of a reply, or of a result in a multiRead; at most

struct ReadOutcome {
    wire::ErrorCode error = wire::ErrorCode::kOk;
    bool keep_body = false;         // the reply has a body although `error` is set (multiRead)
    std::size_t refused_bytes = 0;  // not 0: the body would have had so many, which is too much
};

/// A node that the client may read, or else NoNode or NoAuth.
struct Readable {
    const znode::Node* node = nullptr;
    wire::ErrorCode error = wire::ErrorCode::kOk;
};

struct ReadContext {
    const CoreContext& core;
    const znode::State& state;
    ClientWatches& watches;
    Client& client;
    znode::Permissions& permissions;                    // of that client
    Outputs& out;                                       // has the reply, and the limits that it hits
    std::size_t reply_bytes_max = 0;                    // for a listing or a multiRead
    mutable std::optional<std::string> refused_path{};  // the first, for the log

    /// Whether the tenants allow it. Ask before anything that depends on the node.
    [[nodiscard]] bool admits(std::string_view path, std::int32_t wanted = wire::kRead) const {
        return client.is_admitted(state.tenants, path, permissions, wanted);
    }
    [[nodiscard, gnu::cold, gnu::noinline]] wire::ErrorCode refuse(std::string_view path) const {
        if (!refused_path) refused_path = path;
        return wire::ErrorCode::kNoAuth;
    }
    /// For a child of a readable node.
    [[nodiscard]] bool permits_child(const znode::Node& child) const {
        return permits(child) && !state.tenants.bars(state.tree, child, client.identities);
    }
    /// Whether the ACL allows it.
    [[nodiscard]] bool permits(const znode::Node& node, std::int32_t wanted = wire::kRead) const {
        return node.acl == AclId::kOpen || !core.options.prepare.check_acls ||
               permissions.allow(state.acls.list(node.acl), wanted);
    }
    [[nodiscard, gnu::always_inline]] Readable readable(std::string_view path,
                                                        std::int32_t wanted = wire::kRead) const {
        if (!admits(path, wanted)) return {nullptr, refuse(path)};
        const auto* node = state.tree.find(path);
        if (!node) return {nullptr, wire::ErrorCode::kNoNode};
        if (!permits(*node, wanted)) return {nullptr, refuse(path)};
        return {node, wire::ErrorCode::kOk};
    }
    /// False: a limit forbids it.
    [[nodiscard]] bool add_watch(std::string_view path, znode::WatchKind kind) const {
        return watches.add(client, path, kind, out);
    }
    /// False: a body of this size exceeds the limit. A large buffer that grew later would be copied, and take twice as
    /// much, so this leaves space for the rest of the batch.
    [[nodiscard]] bool reserve_body(std::size_t bytes) const {
        if (bytes > reply_bytes_max) return false;
        const auto needed = out.bytes.size() + bytes + kStatAndHeaderBytes;
        if (needed > out.bytes.capacity()) out.bytes.reserve(needed + bytes / 8);
        return true;
    }
};

/// The bytes of data, names or ACL that a read of this node would return now. Counts all children, and no contents.
[[nodiscard]] inline std::size_t result_bytes(wire::OpCode op, const znode::Node& node, const znode::State& state) {
    if (op == wire::OpCode::kGetData) return node.data.size();
    if (op == wire::OpCode::kGetAcl) return state.acls.encoded_bytes(node.acl);
    return is_listing(op) ? state.tree.store().child_list_bytes(node) : 0;
}

}  // namespace zabd::core
