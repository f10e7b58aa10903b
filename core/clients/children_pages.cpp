#include "core/clients/children_pages.hpp"

#include "base/number.hpp"
#include "core/inspect/tree_walk.hpp"
#include "wire/requests.hpp"
#include "znode/owner.hpp"

#include <algorithm>
#include <cstdint>
#include <string>

namespace zabd::core {
namespace {

constexpr std::size_t kPageChildren = 8192;
constexpr std::size_t kPageBytes = 256 << 10;

wire::ChildSummary child_summary(const ReadContext& context, const znode::Node& child) {
    using enum wire::ChildSummary::Kind;
    if (!context.permits_child(child)) return {};
    const bool plain = child.owner() == znode::kPersistentOwner && child.acl == AclId::kOpen && child.aversion() == 0;
    const auto list_bytes = std::min<std::uint64_t>(context.state.tree.store().child_list_bytes(child), INT32_MAX);
    return {plain ? kPlain : kOther, static_cast<std::int32_t>(child.child_count()),
            static_cast<std::int32_t>(list_bytes), static_cast<std::int32_t>(child.data.size())};
}

}  // namespace

std::size_t page_bytes(const znode::Node& parent, const znode::Tree& tree) {
    const auto summaries = parent.child_count() * wire::encoded_bytes_min<wire::ChildSummary>();
    return std::min(tree.store().child_list_bytes(parent) + summaries, kPageBytes);
}

wire::ErrorCode list_page(const ReadContext& context, std::string_view body, wire::Encoder& out) {
    wire::Decoder in(body);
    wire::ReadRequest request;
    WalkQuery query{.below = {}, .nodes_max = kPageChildren, .bytes_max = kPageBytes};
    wire::decode(in, request);
    std::string_view cursor;  // the zxid of the first page, and the walk's cursor
    wire::decode(in, cursor);
    if (in.failed()) return wire::ErrorCode::kMarshallingError;
    const auto now = context.core.zxid_applied();
    const Zxid began{take_number_before<std::uint64_t>(' ', cursor, 10).value_or(now.value)};
    query.cursor = cursor;
    const auto parent = context.readable(request.path);
    if (!parent.node) return parent.error;
    query.below = request.path;

    // A client takes its cursor along to the next connection, whose server may have numbered its nodes differently.
    auto walked = WalkContext::of(context.core.pipeline, context.core.options, context.client.identities);
    walked.generation ^= (static_cast<std::uint64_t>(context.core.options.zab.self) << 56) ^
                         (static_cast<std::uint64_t>(context.client.id) << 16);
    walked.takes_foreign_cursors = true;

    std::string entries;
    bool ended = false;  // a flood that goes on would otherwise never end, and a name might come twice
    const auto slice = walk(walked, query, [&](const znode::Node& child) -> std::size_t {
        ended = ended || (child.czxid > began && child.czxid <= now);
        if (ended) return 0;
        const auto before = entries.size();
        wire::Encoder entry(entries);
        wire::encode_fields(entry, child.name(), child_summary(context, child));
        return entries.size() - before;
    });
    if (slice.error != wire::ErrorCode::kOk) return slice.error;
    context.core.work.add(Work::of_bytes(slice.nodes_read * sizeof(znode::Node)));
    const auto list_bytes = static_cast<std::int64_t>(context.state.tree.store().child_list_bytes(*parent.node));
    const auto next = ended || slice.next.empty() ? "" : std::to_string(began.value) + " " + slice.next;
    wire::encode(out, wire::ChildrenPage{wire::kPageTag, entries, next, list_bytes, znode::stat_of(*parent.node)});
    return wire::ErrorCode::kOk;
}

}  // namespace zabd::core
