#include "core/clients/lookups.hpp"

#include "base/assert.hpp"
#include "core/inspect/tree_walk.hpp"
#include "core/request.hpp"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

namespace zabd::core {
namespace {

struct LookedUp {
    TreeAnswer answer;
    std::string frame;  // of the request that it counts as
    std::size_t answer_bytes = 0;
    std::size_t nodes_read = 1;
};

std::string read_frame_of(wire::OpCode op, std::string_view path) {
    return wire::encoded(wire::RequestHeader{0, op}) + wire::encoded(wire::ReadRequest{path});
}

LookedUp look_up(const WalkContext& context, const NodeQuery& query) {
    auto answer = find_node(context, query.path);
    const auto data = answer.node.data.size();
    const auto bytes = sizeof(wire::Stat) + answer.node.bytes() - data + std::min(data, query.data_bytes_used);
    return {std::move(answer), read_frame_of(wire::OpCode::kGetData, query.path), bytes};
}

LookedUp look_up(const WalkContext& context, const WalkQuery& query) {
    auto answer = walk(context, query);
    std::size_t bytes = 0;
    for (const auto& node : answer.nodes) bytes += sizeof(wire::Stat) + node.bytes();
    const auto nodes_read = 1 + answer.nodes_read;
    return {std::move(answer), read_frame_of(wire::OpCode::kGetChildren2, query.below), bytes, nodes_read};
}

}  // namespace

/// The cost of a slice is known only after reading it. A throttled result is dropped and read again later, because the
/// ACLs may change meanwhile.
void Lookups::serve(Client& client, Outputs& out) {
    ZABD_ASSERT(client.phase == Client::Phase::kNew);
    const auto context = WalkContext::of(core_.pipeline, core_.options, client.identities);
    auto found = std::visit([&](const auto& query) { return look_up(context, query); }, *client.lookup);
    if (core_.zab().withholds_data()) std::visit([](auto& answer) { answer = {.error = kTreeWithheld}; }, found.answer);
    const auto request = parse_request(found.frame, client.heard);
    ZABD_ASSERT(request);
    const auto work = found.nodes_read * Work::kItem + Work::of_bytes(found.answer_bytes);
    core_.work.add(work);

    if (tenants_.any()) {
        const bool may_wait = delayed_.size() < kDelayedMax || delayed_.contains(client.id);
        if (!may_wait && tenants_.would_delay(client, *request, out)) {
            std::visit([](auto& answer) { answer = {.error = wire::ErrorCode::kThrottledOp}; }, found.answer);
            return finish(client, std::move(found.answer), out);
        }
        if (!tenants_.admits_request(client, *request, found.answer_bytes, out)) {
            delayed_.insert(client.id);
            return;
        }
    }
    loads_.note(client, *request, {found.answer_bytes, work});
    replies_.count_reply(client, {{0, core_.zxid_applied()}, request->since, false, request->header.op},
                         found.answer_bytes, out);
    finish(client, std::move(found.answer), out);
}

void Lookups::finish(Client& client, TreeAnswer answer, Outputs& out) {
    delayed_.erase(client.id);
    ++core_.status.traffic.sent;
    out.items.emplace_back(LookupAnswered{client.id, std::make_shared<TreeAnswer>(std::move(answer))});
    replies_.note_closed(client);
}

}  // namespace zabd::core
