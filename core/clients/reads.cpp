#include "core/clients/reads.hpp"

#include "base/assert.hpp"
#include "core/access_refusal.hpp"
#include "core/clients/children_pages.hpp"
#include "core/clients/node_reads.hpp"
#include "core/clients/set_watches.hpp"
#include "core/request.hpp"
#include "wire/acl.hpp"
#include "wire/keeper.hpp"
#include "znode/acl_rules.hpp"
#include "znode/path_list.hpp"

#include <algorithm>
#include <ranges>
#include <utility>

namespace zabd::core {
namespace {

using wire::ErrorCode;
using wire::OpCode;
using znode::Node;
using znode::WatchKind;

std::size_t identity_bytes(const Client& client) {
    std::size_t bytes = 0;
    for (const auto& identity : client.identities)
        bytes += 2 * sizeof(std::int32_t) + identity.scheme.size() + identity.id.size();
    return bytes;
}

ErrorCode get_acl(const ReadContext& context, const wire::PathRequest& request, wire::Encoder& out) {
    const auto found = context.readable(request.path, wire::kRead | wire::kAdmin);
    if (!found.node) return found.error;
    const auto& list = context.state.acls.list(found.node->acl);
    const bool is_admin = context.permits(*found.node, wire::kAdmin) && context.admits(request.path, wire::kAdmin);
    wire::encode(out, wire::AclReply{is_admin ? list : znode::redacted(list), znode::stat_of(*found.node)});
    return ErrorCode::kOk;
}

ErrorCode get_all_children_number(const ReadContext& context, const wire::PathRequest& request, wire::Encoder& out) {
    const auto found = context.readable(request.path);
    if (!found.node) return found.error;
    const auto& [acls, tree, quotas, tenants, credentials] = context.state;
    if (tenants.has_below(request.path)) context.core.work.add(tenants.size() * Work::kItem / 4);
    const auto count =
        tree.descendant_count(*found.node) - tenants.nodes_hidden_below(tree, request.path, context.permissions);
    wire::encode(out, wire::CountReply{static_cast<std::int32_t>(count)});
    return ErrorCode::kOk;
}

ReadOutcome get_ephemerals(const ReadContext& context, const wire::NullablePathRequest& request) {
    const auto prefix = request.path.value_or("");
    // As in ZooKeeper, blanks and control characters do not count around nothing or "/", but they do around a name.
    auto bare = prefix | std::views::filter([](char c) { return c < '\0' || c > ' '; });
    const bool all = bare.empty() || std::ranges::equal(bare, std::string_view("/"));
    const auto& tree = context.state.tree;
    const auto session = context.client.session;
    context.core.work.add(Work::of_bytes(tree.ephemeral_count_of(session) * sizeof(Node)));
    znode::PathList paths(tree.store(), all ? std::string_view() : prefix);
    const auto& slots = tree.ephemerals().slots();
    for (auto at = slots.lower_bound({session, NodeId::kNone}); at != slots.end() && at->first.first == session; ++at)
        if (context.state.tenants.empty() || context.admits(tree.path_of(tree.at(at->second)))) paths.add(at->second);
    if (!context.reserve_body(paths.encoded_bytes()))
        return {.error = ErrorCode::kSystemError, .refused_bytes = paths.encoded_bytes()};
    paths.encode(context.out.bytes);
    return {};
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
    if (!context.admits(request.path)) return context.refuse(request.path);
    if (!context.add_watch(request.path, recursive ? WatchKind::kPersistentRecursive : WatchKind::kPersistent))
        return ErrorCode::kSystemError;
    wire::encode(out, wire::ErrorReply{});
    return ErrorCode::kOk;
}

bool known(wire::WatcherType type) {
    return type >= wire::WatcherType::kChildren && type <= wire::WatcherType::kPersistentRecursive;
}

ErrorCode check_watches(const ReadContext& context, const wire::WatchesRequest& request) {
    if (!known(request.type)) return ErrorCode::kMarshallingError;
    if (!context.admits(request.path)) return context.refuse(request.path);
    const bool there = context.watches.table().has(request.path, context.client.id, request.type);
    return there ? ErrorCode::kOk : ErrorCode::kNoWatcher;
}

ErrorCode remove_watches(const ReadContext& context, const wire::WatchesRequest& request) {
    if (!known(request.type)) return ErrorCode::kMarshallingError;
    const bool was_there = context.watches.table().remove(request.path, context.client.id, request.type);
    if (!context.admits(request.path))
        return context.refuse(request.path);  // it would show whether the watch has fired
    return was_there ? ErrorCode::kOk : ErrorCode::kNoWatcher;
}

/// Any client may read the node, for example in a walk of the tree, and must still get ZooKeeper's formats. But
/// ZooKeeper's clients decline read-only servers by default, which no release of ClickHouse does.
void note_flags_read(Client& client) { client.expects_keeper = client.accepts_read_only || !client.has_read_only_flag; }

template <class Request, class Answer>
ReadOutcome with(std::string_view body, Answer answer) {
    const auto request = wire::decoded<Request>(body);
    return request ? ReadOutcome{answer(*request)} : ReadOutcome{ErrorCode::kMarshallingError};
}

}  // namespace

bool is_answered_here(OpCode op) { return is_read(op) || wire::info_of(op).kind == wire::OpKind::kInOrder; }

ReadSize size_of(const Request& request, const CoreContext& core, const Client& client) {
    constexpr std::size_t kMissedEventsBytes = 1 << 20;  // they may be many more, or none
    constexpr std::size_t kPlaceBytes = 512;             // a listing in its stead is checked when it is built
    const auto& state = core.machine().state();
    ReadSize size{.answer = kStatAndHeaderBytes, .examined = request.frame.size()};
    bool checks_acl = false;
    znode::Permissions permissions(client.identities);
    const auto find = [&](std::string_view path) {
        const auto* node = client.is_admitted(state.tenants, path, permissions) ? state.tree.find(path) : nullptr;
        if (!node || node->acl == AclId::kOpen) return node;
        size.examined += state.acls.encoded_bytes(node->acl);
        if (!std::exchange(checks_acl, true)) size.examined += identity_bytes(client);
        return node;
    };
    switch (const auto op = request.header.op) {
        case OpCode::kMultiRead:
        case OpCode::kListWithContents: size.answer += answer_bytes(op, request.body, state, find); break;
        case OpCode::kGetEphemerals: {
            const auto usage = state.tree.ephemerals().usages().of(client.session);
            size.answer += static_cast<std::size_t>(usage.path_bytes + 4 * usage.count);
            break;
        }
        case OpCode::kWhoAmI: size.answer += identity_bytes(client); break;
        case OpCode::kSync:
        case OpCode::kSetWatches: size.answer += request.body.size(); break;
        case OpCode::kSetWatches2: size.answer += request.body.size() + kMissedEventsBytes; break;
        default:
            if (!is_read(op)) break;
            // Tenants are charged for a page afterwards.
            if (asks_for_subtree(op, request.body)) size.examined += core.options.snapshot_page_bytes;
            if (const auto* node = find(wire::Decoder(request.body).get_counted().value_or(""))) {
                size.answer += asks_for_page(op, request.body)    ? page_bytes(*node, state.tree)
                               : asks_for_place(op, request.body) ? kPlaceBytes
                                                                  : result_bytes(op, *node, state);
            }
    }
    return size;
}

ReadOutcome read(OpCode op, std::string_view body, const ReadContext& context, wire::Encoder& out) {
    switch (op) {
        case OpCode::kExists:
            return with<wire::ReadRequest>(body, [&](const auto& r) { return exists(context, r, out); });
        case OpCode::kGetData:
            return with<wire::ReadRequest>(body, [&](const auto& r) {
                const auto error = get_data(context, r, out);
                if (wire::is_keeper_node(r.path) && error == ErrorCode::kOk) note_flags_read(context.client);
                return error;
            });
        case OpCode::kGetChildren:
        case OpCode::kGetChildren2:
        case OpCode::kFilteredList:
        case OpCode::kListWithContents:
            return asks_for_page(op, body) ? ReadOutcome{list_page(context, body, out)} : list(context, op, body, out);
        case OpCode::kGetAcl:
            return with<wire::PathRequest>(body, [&](const auto& r) { return get_acl(context, r, out); });
        case OpCode::kGetAllChildrenNumber:
            return with<wire::PathRequest>(body,
                                           [&](const auto& r) { return get_all_children_number(context, r, out); });
        case OpCode::kGetEphemerals:
            return with<wire::NullablePathRequest>(body, [&](const auto& r) { return get_ephemerals(context, r); });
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

// --- Reader ----------------------------------------------------------------------------------------------------------

void Reader::answer(Client& client, const Request& request, std::size_t reserved_bytes, Outputs& out) {
    ZABD_ASSERT(core_.machine().is_consistent());
    ZABD_ASSERT(!client.unsent.has_events());
    const auto op = request.header.op;
    const auto space =
        std::max(replies_.reply_bytes_allowed(client), std::min(reserved_bytes, replies_.buffers().answer_bytes_max()));
    const auto limit = op == OpCode::kListWithContents ? Limit::kListingSize : Limit::kAnswerBytes;
    const auto too_large = [&] { return client.hit(limit, wire::name_of(op)); };
    if (space == 0) return close_at(too_large(), client, out);
    znode::Permissions permissions(client.identities);
    const ReadContext context{core_, core_.machine().state(), watches_, client, permissions, out, space};
    const auto bytes_before = out.bytes.size();
    const auto work_before = core_.work.counted();
    core_.work.add(Work::of_bytes(request.frame.size()));
    ReadOutcome outcome;
    if (op == OpCode::kSetWatches || op == OpCode::kSetWatches2) {
        // Clients take no notice of an error here, and would miss events.
        if (watches_.over_budget()) return close_at(client.hit(Limit::kWatchMemory), client, out);
        outcome.error = set_watches(op, request.body, context, replay_buffer_,
                                    [&](Zxid zxid, wire::EventType type, std::string_view path) {
                                        replies_.send_missed_event(client, zxid, type, path, out);
                                    });
    }
    wire::ReplyWriter writer(out.bytes);
    if (op == OpCode::kSync) {
        const auto sync = wire::decoded<wire::NullablePathRequest>(request.body);
        if (sync) wire::encode(writer.encoder(), wire::PathReply{sync->path});
        outcome.error = sync ? ErrorCode::kOk : ErrorCode::kMarshallingError;
    } else if (asks_for_subtree(op, request.body)) {
        outcome.error = subtrees_.answer(client, request.body, out);
    } else if (is_read(op)) {
        const auto placed = asks_for_place(op, request.body)
                                ? lock_queues_.answer(context, request.body, writer.encoder())
                                : std::nullopt;
        outcome = placed ? ReadOutcome{*placed} : read(op, request.body, context, writer.encoder());
        if (outcome.error == ErrorCode::kNoNode && op == OpCode::kGetData)
            outcome = tenant_queries_.answer(context, request.body, writer.encoder());
    }
    if (context.refused_path)
        out.items.emplace_back(refusal_event(core_.machine(), core_.options,
                                             {client.session, client.identities, wire::kRead, *context.refused_path}));
    if (outcome.refused_bytes != 0 && op == OpCode::kMultiRead) {
        out.items.emplace_back(client.hit(Limit::kMultiReadBytes));
    } else if (outcome.refused_bytes > replies_.buffers().answer_bytes_max()) {
        out.items.emplace_back(too_large());
    } else if (outcome.refused_bytes != 0) {
        return close_at(too_large(), client, out);
    }
    replies_.send_reply(
        client, writer,
        {{request.header.xid, core_.zxid_applied(), outcome.error}, request.since, outcome.keep_body, op}, out);
    loads_.note(client, request, {out.bytes.size() - bytes_before, core_.work.counted() - work_before});
}

void Reader::close_at(LimitHit hit, Client& client, Outputs& out) {
    out.items.emplace_back(std::move(hit));
    replies_.close(client, out);
}

}  // namespace zabd::core
