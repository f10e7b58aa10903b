#include "core/feeds/subtree_requests.hpp"

#include "base/assert.hpp"
#include "wire/requests.hpp"
#include "znode/path.hpp"

namespace zabd::core {
namespace {

using wire::ErrorCode;
using Action = wire::SubtreeRequest::Action;

bool is_valid(std::string_view root, const wire::SubtreeRequest& request) {
    return znode::valid_path(root) && request.action <= Action::kClose && request.scope.depth <= wire::Depth::kAll;
}

}  // namespace

ErrorCode SubtreeRequests::answer(Client& client, std::string_view body, Outputs& out) {
    wire::Decoder in(body);
    wire::ReadRequest root;
    wire::SubtreeRequest request;
    wire::decode(in, root);
    wire::decode(in, request);
    if (in.failed()) return ErrorCode::kMarshallingError;
    if (!is_valid(root.path, request)) return ErrorCode::kBadArguments;
    wire::Encoder reply(out.bytes);
    reply.put_int(wire::kSubtreeTag);
    if (request.action == Action::kFollow)
        return feeds_.follow(client, root.path, request, false, out) ? ErrorCode::kOk : ErrorCode::kSystemError;
    if (request.action == Action::kClose) {
        feeds_.close(client.id, request.id);
        snapshots_.close(client, request.id);
        return ErrorCode::kOk;
    }
    const auto head_at = out.bytes.size();
    wire::encode(reply, wire::BatchHead{});
    const auto head = snapshots_.page(client, root.path, request, out.bytes);
    wire::InPlaceEncoder in_place(&out.bytes[head_at]);
    wire::encode(in_place, head);
    return ErrorCode::kOk;
}

std::optional<SubtreeAnswer> SubtreeRequests::answer(Client& client, const SubtreeQuery& query, Outputs& out) {
    const auto& root = query.root;
    const auto& request = query.request;
    if (!is_valid(root, request)) return SubtreeAnswer{.error = ErrorCode::kBadArguments};
    if (request.action == Action::kFollow) {
        const bool begun = feeds_.follow(client, root, request, query.waits, out);
        ZABD_ASSERT(begun);  // the shell limits lookups
        return std::nullopt;
    }
    SubtreeAnswer answer;
    if (request.action == Action::kClose) {
        snapshots_.close(client, request.id);
    } else {
        SnapshotWalk::Room room{query.bytes_max};
        answer.head = snapshots_.page(client, root, request, answer.entries, &room);
        answer.bytes_wanted = room.bytes_wanted;
    }
    return answer;
}

}  // namespace zabd::core
