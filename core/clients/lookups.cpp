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

/// A watch, or the end of a snapshot.
bool is_free(const Client& client) {
    const auto* query = std::get_if<SubtreeQuery>(client.lookup.get());
    return query && (query->as_watch || query->request.action == wire::SubtreeRequest::Action::kClose);
}

}  // namespace

void Lookups::begin(Client& client, const Lookup& lookup) {
    ++count_;
    client.lookup = std::make_unique<TreeQuery>(lookup.query);
    if (is_free(client)) return;
    ++core_.status.traffic.received;
    if (lookup.continues) delayed_.insert(client.id);
    client.heard = core_.now.monotonic;
    client.timeout = core_.options.sessions.timeout_max;  // a throttled client is woken after a third of its timeout
}

/// The cost of a slice is known only after reading it. A throttled result is dropped and read again later, because the
/// ACLs may change meanwhile.
void Lookups::serve(Client& client, Outputs& out) {
    ZABD_ASSERT(client.phase == Client::Phase::kNew);
    if (const auto* query = std::get_if<SubtreeQuery>(client.lookup.get())) return serve_subtree(client, *query, out);
    const auto context = WalkContext::of(core_.pipeline, core_.options, client.identities);
    const auto* node = std::get_if<NodeQuery>(client.lookup.get());
    auto found = node ? look_up(context, *node) : look_up(context, std::get<WalkQuery>(*client.lookup));
    if (core_.zab().withholds_data()) std::visit([](auto& answer) { answer = {.error = kTreeWithheld}; }, found.answer);
    const auto request = parse_request(found.frame, client.heard);
    ZABD_ASSERT(request);
    const auto work = found.nodes_read * Work::kItem + Work::of_bytes(found.answer_bytes);
    core_.work.add(work);
    if (admits(client, *request, found.answer_bytes, node ? TreeAnswer(NodeAnswer{}) : WalkAnswer{}, out))
        count_and_finish(client, *request, found.answer_bytes, work, std::move(found.answer), out);
}

void Lookups::serve_subtree(Client& client, const SubtreeQuery& query, Outputs& out) {
    const auto frame = read_frame_of(wire::OpCode::kExists, query.root);
    const auto request = parse_request(frame, core_.now.monotonic);  // a wait for a change is no latency
    ZABD_ASSERT(request);
    const auto work_before = core_.work.counted();
    std::optional<SubtreeAnswer> answer;
    if (!following_.contains(client.id)) {
        if (core_.zab().withholds_data()) return finish(client, SubtreeAnswer{.error = kTreeWithheld}, out);
        if (!is_free(client) && !admits(client, *request, 0, SubtreeAnswer{}, out)) return;
        delayed_.erase(client.id);
        answer = subtrees_.answer(client, query, out);
        if (!answer) following_.insert(client.id);
    }
    if (!answer) answer = feeds_.answer(client, out);
    if (!answer) return;
    following_.erase(client.id);
    const auto bytes = answer->entries.size();
    core_.work.add(Work::of_bytes(bytes));
    if (is_free(client)) return finish(client, *std::move(answer), out);
    count_and_finish(client, *request, bytes, core_.work.counted() - work_before, *std::move(answer), out);
}

void Lookups::end_wait(Client& client) {
    if (auto* query = std::get_if<SubtreeQuery>(client.lookup.get())) query->waits = false;
    feeds_.end_wait(client.id);
}

bool Lookups::admits(Client& client, const Request& request, std::size_t answer_bytes, TreeAnswer refusal,
                     Outputs& out) {
    if (!limiter_.any()) return true;
    const bool may_wait = delayed_.size() < kDelayedMax || delayed_.contains(client.id);
    if (!may_wait && limiter_.would_delay(client, request, out)) {
        std::visit([](auto& answer) { answer.error = wire::ErrorCode::kThrottledOp; }, refusal);
        finish(client, std::move(refusal), out);
        return false;
    }
    const bool admitted = limiter_.admits_request(client, request, answer_bytes, out);
    if (!admitted) delayed_.insert(client.id);
    return admitted;
}

void Lookups::count_and_finish(Client& client, const Request& request, std::size_t answer_bytes, std::uint64_t work,
                               TreeAnswer answer, Outputs& out) {
    loads_.note(client, request, {answer_bytes, work});
    replies_.count_reply(client, {{0, core_.zxid_applied()}, request.since, false, request.header.op}, answer_bytes,
                         out);
    finish(client, std::move(answer), out);
}

void Lookups::finish(Client& client, TreeAnswer answer, Outputs& out) {
    delayed_.erase(client.id);
    --count_;
    if (!is_free(client)) ++core_.status.traffic.sent;
    out.items.emplace_back(LookupAnswered{client.id, std::make_shared<TreeAnswer>(std::move(answer))});
    replies_.note_closed(client);
}

}  // namespace zabd::core
