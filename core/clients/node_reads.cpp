#include "core/clients/node_reads.hpp"

#include "base/assert.hpp"
#include "core/keeper_flags.hpp"
#include "wire/keeper.hpp"
#include "wire/owner_query.hpp"
#include "znode/owner.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace zabd::core {
namespace {

using wire::ChildFilter;
using wire::ErrorCode;
using wire::OpCode;
using znode::Node;
using znode::WatchKind;

/// For a multiRead that is too large, ZooKeeper sends the reply, and the client drops the connection for its size. So
/// ConnectionLoss is the error on which applications split their batch. Closing the connection would not do: a library
/// that retries reads would send the same batch for ever. ClickHouse would too, each time in a new session.
ErrorCode batch_too_large(const Client& client) {
    constexpr ErrorCode kConnectionLoss{-4};
    return client.expects_keeper ? ErrorCode::kSystemError : kConnectionLoss;
}

// --- requests --------------------------------------------------------------------------------------------------------

/// Any of these reads. The request of each is the beginning of a listWithContents.
struct NodeRead {
    OpCode op = OpCode::kError;
    wire::ListWithContentsRequest request{};
};

NodeRead next_read(OpCode op, wire::Decoder& in) {
    NodeRead read{op};
    auto& [path, watch, filter, with_stats, with_data] = read.request;
    wire::decode(in, path);
    wire::decode(in, watch);
    if (is_keeper(op)) wire::decode(in, filter);
    if (op != OpCode::kListWithContents) return read;
    wire::decode(in, with_stats);
    wire::decode(in, with_data);
    return read;
}

enum class BatchFault : std::uint8_t { kNone, kMalformed, kBeginsWithWrite };

/// Visits the reads of a multiRead, up to a fault. A list of them could take more memory than the request.
BatchFault for_each_read(std::string_view body, auto visit) {
    using enum BatchFault;
    wire::Decoder in(body);
    for (bool first = true; const auto op = wire::next_in_multi(in); first = false) {
        if (op != OpCode::kGetData && op != OpCode::kExists && !is_listing(*op))
            return first ? kBeginsWithWrite : kMalformed;
        const auto read = next_read(*op, in);
        if (in.failed()) break;
        visit(read);
    }
    return in.failed() ? kMalformed : kNone;
}

// --- sizes -----------------------------------------------------------------------------------------------------------

void for_each_listed(const znode::Tree& tree, const Node& node, ChildFilter filter, auto visit) {
    for (auto slot = node.first_child(); slot != znode::kNoSlot;) {
        const auto& child = tree.at(slot);
        slot = child.next_sibling;
        const auto is_ephemeral = [&] { return znode::kind_of(child.owner()) == znode::Kind::kEphemeral; };
        if (filter == ChildFilter::kAll || is_ephemeral() == (filter == ChildFilter::kEphemeral)) visit(child);
    }
}

std::size_t listed_bytes(const NodeRead& read, const Node& child) {
    constexpr std::size_t kCountBytes = sizeof(std::int32_t);
    return kCountBytes + child.name().size() + (read.request.with_stats ? wire::encoded_bytes_min<wire::Stat>() : 0) +
           (read.request.with_data ? kCountBytes + child.data.size() : 0);
}

/// Sizes the results of one request. Listing a node again and again costs no further walk.
class ResultSizes {
public:
    explicit ResultSizes(const znode::State& state) : state_(state) {}

    /// At most, and without what kStatAndHeaderBytes covers. Children that a filter drops count too, except for their
    /// data, so the size also bounds the time to build the result.
    std::size_t of(const NodeRead& read, const Node& node) {
        auto bytes = result_bytes(read.op, node, state_);
        if (read.request.with_stats) bytes += node.child_count() * wire::encoded_bytes_min<wire::Stat>();
        if (read.request.with_data) bytes += listed_data_bytes(node, read.request.filter);
        return bytes;
    }

private:
    std::size_t listed_data_bytes(const Node& node, ChildFilter filter) {
        if (node.child_count() == 0 || filter > ChildFilter::kEphemeral) return 0;
        const auto [entry, is_new] = walked_.try_emplace({node.first_child(), filter});
        auto& bytes = entry->second;
        if (is_new)
            for_each_listed(state_.tree, node, filter,
                            [&](const Node& child) { bytes += sizeof(std::int32_t) + child.data.size(); });
        return bytes;
    }

    const znode::State& state_;
    std::map<std::pair<znode::Slot, ChildFilter>, std::size_t> walked_;
};

// --- listings --------------------------------------------------------------------------------------------------------

/// A wire::NamesReply for a short list, whose size would take a walk of its own. False: it is not short.
bool put_few_names(const znode::Tree& tree, const Node& node, wire::Encoder& out) {
    constexpr std::size_t kFew = 64;
    if (node.child_count() >= kFew) return false;
    std::array<char, 4096> names;
    std::size_t used = 0;
    for (auto slot = node.first_child(); slot != znode::kNoSlot;) {
        const auto& child = tree.at(slot);
        slot = child.next_sibling;
        const auto name = child.name();
        char* next = names.data() + used;
        used += sizeof(std::int32_t) + name.size();
        if (used > names.size()) return false;
        wire::InPlaceEncoder(next).put_counted(name);
    }
    out.put_int(static_cast<std::int32_t>(node.child_count()));
    out.put_raw({names.data(), used});
    return true;
}

/// A wire::NamesReply, in one walk and without a copy in between. It needs space for all names, whatever the filter.
ReadOutcome put_names(const ReadContext& context, ChildFilter filter, const Node& node, wire::Encoder& out) {
    const auto& tree = context.state.tree;
    if (filter == ChildFilter::kAll && put_few_names(tree, node, out)) return {};
    const auto bytes = tree.store().child_list_bytes(node);
    if (!context.reserve_body(bytes)) return {.error = ErrorCode::kSystemError, .refused_bytes = bytes};
    auto* list = out.extend(sizeof(std::int32_t) + bytes);
    wire::InPlaceEncoder names(list + sizeof(std::int32_t));
    std::int32_t count = 0;
    auto unused = bytes;
    for_each_listed(tree, node, filter, [&](const Node& child) {
        const auto name = child.name();
        ZABD_ASSERT(sizeof(std::int32_t) + name.size() <= unused);
        unused -= sizeof(std::int32_t) + name.size();
        names.put_counted(name);
        ++count;
    });
    ZABD_ASSERT(filter != ChildFilter::kAll || unused == 0);
    wire::InPlaceEncoder(list).put_int(count);
    context.out.bytes.resize(context.out.bytes.size() - unused);
    context.core.work.add(Work::of_bytes(unused));
    return {};
}

/// A wire::ContentsReply, without a copy in between.
ReadOutcome put_contents(const ReadContext& context, const NodeRead& read, const Node& node, wire::Encoder& out) {
    const auto& request = read.request;
    context.core.work.add(Work::of_bytes(node.child_count() * sizeof(Node)));
    std::vector<const Node*> children;
    std::size_t bytes = 0;
    for_each_listed(context.state.tree, node, request.filter, [&](const Node& child) {
        children.push_back(&child);
        bytes += listed_bytes(read, child);
    });
    const auto permitted = [&](const Node* child) { return context.permits_child(*child); };
    if ((request.with_stats || request.with_data) && !std::ranges::all_of(children, permitted))
        return {context.refuse(request.path)};
    if (!context.reserve_body(bytes)) return {.error = ErrorCode::kSystemError, .refused_bytes = bytes};

    const auto put_each = [&](bool wanted, auto value_of) {
        out.put_int(wanted ? static_cast<std::int32_t>(children.size()) : 0);
        if (!wanted) return;
        for (const auto* child : children) wire::encode(out, value_of(*child));
    };
    put_each(true, [](const Node& child) { return child.name(); });
    wire::encode(out, znode::stat_of(node));
    put_each(request.with_stats, [](const Node& child) { return znode::stat_of(child); });
    put_each(request.with_data, [](const Node& child) { return child.data.view(); });
    return {};
}

ReadOutcome list_children(const ReadContext& context, const NodeRead& read, wire::Encoder& out) {
    const auto& request = read.request;
    if (request.filter > ChildFilter::kEphemeral) return {ErrorCode::kBadArguments};
    const auto found = context.readable(request.path);
    if (!found.node) return {found.error};
    const auto outcome = read.op == OpCode::kListWithContents ? put_contents(context, read, *found.node, out)
                                                              : put_names(context, request.filter, *found.node, out);
    if (outcome.error != ErrorCode::kOk) return outcome;
    if (request.watch && !context.add_watch(request.path, WatchKind::kChild)) return {ErrorCode::kSystemError};
    if (read.op == OpCode::kGetChildren2 || read.op == OpCode::kFilteredList)
        wire::encode(out, znode::stat_of(*found.node));
    return {};
}

// --- nodes that are not in the tree ----------------------------------------------------------------------------------

ErrorCode get_owner(const ReadContext& context, std::string_view path, wire::Encoder& out) {
    const auto found = context.readable(path);
    if (!found.node) return found.error;
    const auto owner = std::to_string(found.node->owner());
    wire::encode(out, wire::DataReply{std::string_view(owner), znode::stat_of(*found.node)});
    return ErrorCode::kOk;
}

ErrorCode read_unstored(const ReadContext& context, OpCode op, std::string_view path, wire::Encoder& out) {
    if (op == OpCode::kGetData && path.starts_with(wire::kOwnerPrefix))
        return get_owner(context, path.substr(wire::kOwnerPrefix.size()), out);
    const auto data = keeper_node(path, context.core, context.out);
    if (!data) return ErrorCode::kNoNode;
    if (op == OpCode::kGetData) wire::encode(out, std::string_view(*data));
    wire::encode(out, znode::stat_of({}, {}, data->size()));
    return ErrorCode::kOk;
}

/// Clients look at each ancestor before they create a path, so the ACL of a node above their tenant must not stop them.
ErrorCode stat_above_own(const ReadContext& context, const wire::ReadRequest& request, wire::Encoder& out) {
    const auto& tenants = context.state.tenants;
    if (request.watch || !tenants.leads_to_own(request.path, wire::kRead, context.permissions) ||
        !context.admits(request.path))
        return ErrorCode::kNoAuth;
    if (context.refused_path == request.path) context.refused_path.reset();
    wire::encode(out, wire::StatReply{znode::stat_of(*context.state.tree.find(request.path))});
    return ErrorCode::kOk;
}

}  // namespace

ErrorCode exists(const ReadContext& context, const wire::ReadRequest& request, wire::Encoder& out) {
    if (request.path.find('\0') != std::string_view::npos) return ErrorCode::kBadArguments;
    const auto found = context.readable(request.path);
    if (found.error == ErrorCode::kNoAuth) return stat_above_own(context, request, out);
    // On a missing node too.
    if (request.watch && !context.add_watch(request.path, WatchKind::kData)) return ErrorCode::kSystemError;
    if (!found.node) return read_unstored(context, OpCode::kExists, request.path, out);
    wire::encode(out, wire::StatReply{znode::stat_of(*found.node)});
    return ErrorCode::kOk;
}

ErrorCode get_data(const ReadContext& context, const wire::ReadRequest& request, wire::Encoder& out) {
    const auto found = context.readable(request.path);
    if (found.error == ErrorCode::kNoNode) return read_unstored(context, OpCode::kGetData, request.path, out);
    if (!found.node) return found.error;
    if (request.watch && !context.add_watch(request.path, WatchKind::kData)) return ErrorCode::kSystemError;
    wire::encode(out, wire::DataReply{found.node->data.nullable_view(), znode::stat_of(*found.node)});
    return ErrorCode::kOk;
}

ReadOutcome list(const ReadContext& context, OpCode op, std::string_view body, wire::Encoder& out) {
    wire::Decoder in(body);
    const auto read = next_read(op, in);
    return in.failed() ? ReadOutcome{ErrorCode::kMarshallingError} : list_children(context, read, out);
}

ReadOutcome multi_read(const ReadContext& context, std::string_view body, wire::Encoder& out) {
    using enum BatchFault;
    ResultSizes sizes(context.state);
    std::size_t reads = 0;
    std::size_t results = 0;
    const auto fault = for_each_read(body, [&](const NodeRead& read) {
        ++reads;
        if (const auto* node = context.readable(read.request.path).node) results += sizes.of(read, *node);
    });
    if (fault == kMalformed) return {ErrorCode::kMarshallingError};
    const auto total = results + reads * kStatAndHeaderBytes;
    if ((results > kMultiReadBytesMax && !context.client.expects_keeper) || !context.reserve_body(total))
        return {.error = batch_too_large(context.client), .refused_bytes = total};

    for_each_read(body, [&](const NodeRead& read) {
        const auto begin = context.out.bytes.size();
        wire::encode(out, wire::MultiHeader{read.op, false, ErrorCode::kOk});
        const wire::ReadRequest request{read.request.path, read.request.watch};
        const auto error = read.op == OpCode::kGetData  ? get_data(context, request, out)
                           : read.op == OpCode::kExists ? exists(context, request, out)
                                                        : list_children(context, read, out).error;
        if (error == ErrorCode::kOk) return;
        context.out.bytes.resize(begin);
        const bool keeps_type = context.client.expects_keeper;
        wire::encode(out, wire::MultiHeader{keeps_type ? read.op : OpCode::kError, false, error});
        if (!keeps_type) wire::encode(out, wire::ErrorReply{error});
    });
    wire::encode(out, wire::kMultiEnd);
    return fault == kBeginsWithWrite ? ReadOutcome{ErrorCode::kMarshallingError, true} : ReadOutcome{};
}

std::size_t answer_bytes(OpCode op, std::string_view body, const znode::State& state,
                         const std::function<const Node*(std::string_view)>& find) {
    ResultSizes sizes(state);
    std::size_t bytes = 0;
    const auto add = [&](const NodeRead& read) {
        bytes += kStatAndHeaderBytes;
        if (const auto* node = find(read.request.path)) bytes += sizes.of(read, *node);
    };
    if (op == OpCode::kMultiRead) return for_each_read(body, add) == BatchFault::kNone ? bytes : 0;
    wire::Decoder in(body);
    add(next_read(op, in));
    return bytes;
}

}  // namespace zabd::core
