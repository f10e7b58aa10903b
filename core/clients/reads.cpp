#include "core/clients/reads.hpp"

#include "base/assert.hpp"
#include "base/big_endian.hpp"
#include "core/request_paths.hpp"
#include "wire/acl.hpp"
#include "znode/acl_rules.hpp"

#include <algorithm>
#include <array>
#include <optional>
#include <ranges>
#include <string>
#include <utility>
#include <vector>

namespace zabd::core {
namespace {

using wire::ErrorCode;
using wire::OpCode;
using znode::Node;
using znode::WatchKind;

bool has_permission(const ReadContext& context, const Node& node, std::int32_t permissions) {
    if (!context.check_acls || node.acl == AclId::kOpen) return true;
    return context.permissions.allow(context.state.acls.list(node.acl), permissions);
}

/// False: a limit forbids it.
bool add_watch(const ReadContext& context, std::string_view path, WatchKind kind) {
    return context.watches.add(context.client, path, kind, context.out);
}

/// By estimate: names are often alike.
std::size_t child_names_bytes(const znode::Tree& tree, const Node& node) {
    if (node.child_count() == 0) return 0;
    const auto& last = tree.at(tree.at(node.first_child()).previous_sibling);
    return node.child_count() * (sizeof(std::int32_t) + last.name().size());
}

/// A wire::NamesReply, without a copy of the names in between.
void put_child_names(const ReadContext& context, const Node& node, wire::Encoder& out) {
    const auto& tree = context.state.tree;
    out.put_int(static_cast<std::int32_t>(node.child_count()));
    std::array<char, 4096> chunk;
    // Growing step by step would touch twice as much fresh memory. One long name must not make this huge.
    constexpr std::size_t kReservedPerChildMax = 64;
    const auto expected = std::min(child_names_bytes(tree, node), node.child_count() * kReservedPerChildMax);
    if (expected > chunk.size()) context.out.bytes.reserve(context.out.bytes.size() + expected + chunk.size());
    std::size_t used = 0;
    for (auto slot = node.first_child(); slot != znode::kNoSlot;) {
        const auto& child = tree.at(slot);
        slot = child.next_sibling;
        const auto name = child.name();
        const auto bytes = sizeof(std::uint32_t) + name.size();
        if (used + bytes > chunk.size()) out.put_raw({chunk.data(), std::exchange(used, 0)});
        if (bytes > chunk.size()) {
            out.put_counted(name);
            continue;
        }
        store_big_endian(&chunk[used], static_cast<std::uint32_t>(name.size()));
        name.copy(chunk.data() + used + sizeof(std::uint32_t), name.size());
        used += bytes;
    }
    out.put_raw({chunk.data(), used});
}

/// The node at `path` if the client may read it; otherwise NoNode or NoAuth.
struct Readable {
    const Node* node = nullptr;
    ErrorCode error = ErrorCode::kOk;
};

Readable readable(const ReadContext& context, std::string_view path, std::int32_t permissions = wire::kRead) {
    const auto* node = context.state.tree.find(path);
    if (!node) return {nullptr, ErrorCode::kNoNode};
    if (!has_permission(context, *node, permissions)) return {nullptr, ErrorCode::kNoAuth};
    return {node, ErrorCode::kOk};
}

ErrorCode exists(const ReadContext& context, const wire::ReadRequest& request, wire::Encoder& out) {
    if (request.path.find('\0') != std::string_view::npos) return ErrorCode::kBadArguments;
    const auto found = readable(context, request.path);
    if (found.error == ErrorCode::kNoAuth) return found.error;
    // On a missing node too.
    if (request.watch && !add_watch(context, request.path, WatchKind::kData)) return ErrorCode::kSystemError;
    if (found.node) wire::encode(out, wire::StatReply{znode::stat_of(*found.node)});
    return found.error;
}

ErrorCode get_data(const ReadContext& context, const wire::ReadRequest& request, wire::Encoder& out) {
    const auto found = readable(context, request.path);
    if (!found.node) return found.error;
    if (request.watch && !add_watch(context, request.path, WatchKind::kData)) return ErrorCode::kSystemError;
    wire::encode(out, wire::DataReply{found.node->data.nullable_view(), znode::stat_of(*found.node)});
    return ErrorCode::kOk;
}

ErrorCode get_children(const ReadContext& context, const wire::ReadRequest& request, bool with_stat,
                       wire::Encoder& out) {
    const auto found = readable(context, request.path);
    if (!found.node) return found.error;
    if (request.watch && !add_watch(context, request.path, WatchKind::kChild)) return ErrorCode::kSystemError;
    put_child_names(context, *found.node, out);
    if (with_stat) wire::encode(out, znode::stat_of(*found.node));
    return ErrorCode::kOk;
}

ErrorCode get_acl(const ReadContext& context, const wire::PathRequest& request, wire::Encoder& out) {
    const auto found = readable(context, request.path, wire::kRead | wire::kAdmin);
    if (!found.node) return found.error;
    const auto& list = context.state.acls.list(found.node->acl);
    const bool whole = has_permission(context, *found.node, wire::kAdmin);
    wire::encode(out, wire::AclReply{whole ? list : znode::redacted(list), znode::stat_of(*found.node)});
    return ErrorCode::kOk;
}

ErrorCode get_all_children_number(const ReadContext& context, const wire::PathRequest& request, wire::Encoder& out) {
    const auto found = readable(context, request.path);
    if (!found.node) return found.error;
    const auto count = context.state.tree.descendant_count(*found.node);
    wire::encode(out, wire::CountReply{static_cast<std::int32_t>(count)});
    return ErrorCode::kOk;
}

ErrorCode get_ephemerals(const ReadContext& context, const wire::NullablePathRequest& request, wire::Encoder& out) {
    const auto prefix = request.path.value_or("");
    // As in ZooKeeper, blanks and control characters do not count around nothing or "/", but they do around a name.
    auto bare = prefix | std::views::filter([](char c) { return c < '\0' || c > ' '; });
    const bool all = bare.empty() || std::ranges::equal(bare, std::string_view("/"));
    const auto owned = context.state.tree.ephemerals_of(context.client.session);
    wire::NamesReply reply;
    for (const auto& path : owned)
        if (all || path.starts_with(prefix)) reply.names.push_back(path);
    wire::encode(out, reply);
    return ErrorCode::kOk;
}

ErrorCode who_am_i(const ReadContext& context, wire::Encoder& out) {
    wire::WhoAmIReply reply;
    for (const auto& identity : context.client.identities)
        if (!znode::is_other_spelling(identity, context.client.identities))
            reply.identities.push_back({identity.scheme, znode::public_id(identity)});
    wire::encode(out, reply);
    return ErrorCode::kOk;
}

ErrorCode add_persistent_watch(const ReadContext& context, const wire::AddWatchRequest& request, wire::Encoder& out) {
    const bool recursive = request.mode == wire::AddWatchMode::kPersistentRecursive;
    if (!recursive && request.mode != wire::AddWatchMode::kPersistent) return ErrorCode::kMarshallingError;
    if (!add_watch(context, request.path, recursive ? WatchKind::kPersistentRecursive : WatchKind::kPersistent))
        return ErrorCode::kSystemError;
    wire::encode(out, wire::ErrorReply{});
    return ErrorCode::kOk;
}

bool known(wire::WatcherType type) {
    return type >= wire::WatcherType::kChildren && type <= wire::WatcherType::kPersistentRecursive;
}

ErrorCode check_watches(const ReadContext& context, const wire::WatchesRequest& request) {
    if (!known(request.type)) return ErrorCode::kMarshallingError;
    const bool there = context.watches.table().has(request.path, context.client.id, request.type);
    return there ? ErrorCode::kOk : ErrorCode::kNoWatcher;
}

ErrorCode remove_watches(const ReadContext& context, const wire::WatchesRequest& request) {
    if (!known(request.type)) return ErrorCode::kMarshallingError;
    const bool was_there = context.watches.table().remove(request.path, context.client.id, request.type);
    return was_there ? ErrorCode::kOk : ErrorCode::kNoWatcher;
}

struct ReadOperation {
    OpCode op;
    wire::ReadRequest request;
};

/// nullopt: the bytes do not decode, or writes follow reads. Empty with `writes` set: it begins with a write.
std::optional<std::vector<ReadOperation>> decode_multi_read(std::string_view body, bool& writes) {
    wire::Decoder in(body);
    std::vector<ReadOperation> operations;
    for (;;) {
        wire::MultiHeader header;
        wire::decode(in, header);
        if (in.failed()) return std::nullopt;
        if (header.done) return operations;
        if (header.op != OpCode::kGetData && header.op != OpCode::kGetChildren) {
            writes = operations.empty();
            return writes ? std::optional(operations) : std::nullopt;
        }
        wire::decode(in, operations.emplace_back(header.op, wire::ReadRequest{}).request);
    }
}

ReadOutcome multi_read(const ReadContext& context, std::string_view body, wire::Encoder& out) {
    std::string scratch;
    std::size_t bytes = 0;
    bool writes = false;
    const auto operations = decode_multi_read(body, writes);
    if (!operations) return {ErrorCode::kMarshallingError};
    for (auto [op, request] : *operations) {
        request.watch = false;
        scratch.clear();
        wire::Encoder result(scratch);
        const auto error =
            op == OpCode::kGetData ? get_data(context, request, result) : get_children(context, request, false, result);
        const bool ok = error == ErrorCode::kOk;
        wire::encode(out, wire::MultiHeader{ok ? op : OpCode::kError, false, error});
        if (!ok) wire::encode(result, wire::ErrorReply{error});
        out.put_raw(scratch);
        bytes += scratch.size();
        if (bytes <= kMultiReadBytesMax) continue;
        context.out.items.emplace_back(context.client.hit(Limit::kMultiReadBytes, request.path));
        return {ErrorCode::kSystemError};
    }
    wire::encode(out, wire::kMultiEnd);
    return writes ? ReadOutcome{ErrorCode::kMarshallingError, true} : ReadOutcome{};
}

template <class Request, class Answer>
ReadOutcome with(std::string_view body, Answer answer) {
    const auto request = wire::decoded<Request>(body);
    return {request ? answer(*request) : ErrorCode::kMarshallingError};
}

}  // namespace

std::size_t result_bytes(OpCode op, std::string_view path, const znode::State& state) {
    constexpr std::size_t kAclEntryBytes = 64;
    const bool lists = op == OpCode::kGetChildren || op == OpCode::kGetChildren2;
    const auto* node = lists || op == OpCode::kGetData || op == OpCode::kGetAcl ? state.tree.find(path) : nullptr;
    if (!node) return 0;
    if (op == OpCode::kGetAcl) return state.acls.list(node->acl).size() * kAclEntryBytes;
    return lists ? child_names_bytes(state.tree, *node) : node->data.size();
}

bool is_answered_here(OpCode op) {
    return is_read(op) || op == OpCode::kSync || op == OpCode::kSetWatches || op == OpCode::kSetWatches2;
}

std::size_t answer_bytes(const Request& request, const znode::State& state, SessionId session) {
    constexpr std::size_t kHeaderAndStatBytes = 92;
    constexpr std::size_t kMissedEventsBytes = 1 << 20;  // they may be many more, or none
    auto bytes = kHeaderAndStatBytes;
    switch (request.header.op) {
        case OpCode::kMultiRead:
            for (const auto& operation : operations_of(request.header.op, request.body))
                bytes += kHeaderAndStatBytes + result_bytes(operation.op, operation.path, state);
            return bytes;
        case OpCode::kGetEphemerals:
            return bytes + static_cast<std::size_t>(state.tree.ephemerals().usages().of(session).path_bytes);
        case OpCode::kSetWatches: return bytes + request.body.size();
        case OpCode::kSetWatches2: return bytes + request.body.size() + kMissedEventsBytes;
        default:
            return bytes +
                   result_bytes(request.header.op, wire::Decoder(request.body).get_counted().value_or(""), state);
    }
}

bool is_read(OpCode op) {
    switch (op) {
        case OpCode::kExists:
        case OpCode::kGetData:
        case OpCode::kGetAcl:
        case OpCode::kGetChildren:
        case OpCode::kGetChildren2:
        case OpCode::kMultiRead:
        case OpCode::kGetEphemerals:
        case OpCode::kGetAllChildrenNumber:
        case OpCode::kWhoAmI:
        case OpCode::kAddWatch:
        case OpCode::kCheckWatches:
        case OpCode::kRemoveWatches: return true;
        default: return false;
    }
}

ReadOutcome read(OpCode op, std::string_view body, const ReadContext& context, wire::Encoder& out) {
    switch (op) {
        case OpCode::kExists:
            return with<wire::ReadRequest>(body, [&](const auto& r) { return exists(context, r, out); });
        case OpCode::kGetData:
            return with<wire::ReadRequest>(body, [&](const auto& r) { return get_data(context, r, out); });
        case OpCode::kGetChildren:
        case OpCode::kGetChildren2:
            return with<wire::ReadRequest>(
                body, [&](const auto& r) { return get_children(context, r, op == OpCode::kGetChildren2, out); });
        case OpCode::kGetAcl:
            return with<wire::PathRequest>(body, [&](const auto& r) { return get_acl(context, r, out); });
        case OpCode::kGetAllChildrenNumber:
            return with<wire::PathRequest>(body,
                                           [&](const auto& r) { return get_all_children_number(context, r, out); });
        case OpCode::kGetEphemerals:
            return with<wire::NullablePathRequest>(body,
                                                   [&](const auto& r) { return get_ephemerals(context, r, out); });
        case OpCode::kWhoAmI: return {who_am_i(context, out)};
        case OpCode::kAddWatch:
            return with<wire::AddWatchRequest>(body,
                                               [&](const auto& r) { return add_persistent_watch(context, r, out); });
        case OpCode::kCheckWatches:
            return with<wire::WatchesRequest>(body, [&](const auto& r) { return check_watches(context, r); });
        case OpCode::kRemoveWatches:
            return with<wire::WatchesRequest>(body, [&](const auto& r) { return remove_watches(context, r); });
        case OpCode::kMultiRead: return multi_read(context, body, out);
        default: break;
    }
    ZABD_ASSERT(!is_read(op));
    return {ErrorCode::kUnimplemented};
}

}  // namespace zabd::core
