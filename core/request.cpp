#include "core/request.hpp"

#include "wire/keeper.hpp"
#include "wire/requests.hpp"
#include "znode/path.hpp"

namespace zabd::core {
namespace {

using wire::OpCode;

template <class Record>
std::string_view path_of_next(wire::Decoder& in) {
    Record record{};
    wire::decode(in, record);
    return record.path;
}

/// Reads the body of one operation and returns its path.
std::string_view next_path(OpCode op, wire::Decoder& in) {
    using enum wire::RequestRecord;
    switch (wire::info_of(op).record) {
        case kCreate: return path_of_next<wire::CreateRequest>(in);
        case kCreateTtl: return path_of_next<wire::CreateTtlRequest>(in);
        case kVersioned: return path_of_next<wire::VersionedRequest>(in);
        case kSetData: return path_of_next<wire::SetDataRequest>(in);
        case kSetAcl: return path_of_next<wire::SetAclRequest>(in);
        case kRead: return path_of_next<wire::ReadRequest>(in);
        case kPath: return path_of_next<wire::PathRequest>(in);
        case kFilteredList: return path_of_next<wire::FilteredListRequest>(in);
        case kListWithContents: return path_of_next<wire::ListWithContentsRequest>(in);
        case kRemoveRecursive: return path_of_next<wire::RemoveRecursiveRequest>(in);
        case kCheckStat: return path_of_next<wire::CheckStatRequest>(in);
        case kOther: break;
    }
    return {};
}

Operations operations_of_multi(std::string_view body) {
    Operations operations;
    wire::Decoder in(body);
    while (const auto op = wire::next_in_multi(in)) {
        const auto left = in.rest().size();
        const auto path = next_path(*op, in);
        if (path.empty()) return {};  // unknown operation: the start of the next one cannot be found
        operations.push_back({*op, path, left - in.rest().size()});
    }
    if (in.failed()) return {};
    return operations;
}

}  // namespace

std::optional<Request> parse_request(std::string_view frame, Instant since) {
    wire::Decoder in(frame);
    std::optional<Request> request(std::in_place);
    wire::decode(in, request->header);
    request->body = in.rest();
    request->frame = frame;
    request->since = since;
    if (in.failed()) request.reset();
    return request;
}

bool is_ping(std::string_view frame) {
    const auto request = parse_request(frame, {});
    return request && request->header.op == OpCode::kPing;
}

std::string_view body_of(std::string_view frame) {
    const auto request = parse_request(frame, {});
    return request ? request->body : std::string_view();
}

Operations operations_of(OpCode op, std::string_view body) {
    if (op == OpCode::kMulti || op == OpCode::kMultiRead) return operations_of_multi(body);
    if (op == OpCode::kReconfig) return {Operation{op, znode::kConfigPath, body.size()}};
    wire::Decoder in(body);
    const auto path = next_path(op, in);
    if (in.failed()) return {};
    return {Operation{op, path, body.size()}};
}

}  // namespace zabd::core
