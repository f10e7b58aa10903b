#include "core/request.hpp"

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
    switch (op) {
        case OpCode::kCreate:
        case OpCode::kCreate2:
        case OpCode::kCreateContainer: return path_of_next<wire::CreateRequest>(in);
        case OpCode::kCreateTtl: return path_of_next<wire::CreateTtlRequest>(in);
        case OpCode::kDelete:
        case OpCode::kCheck: return path_of_next<wire::VersionedRequest>(in);
        case OpCode::kSetData: return path_of_next<wire::SetDataRequest>(in);
        case OpCode::kSetAcl: return path_of_next<wire::SetAclRequest>(in);
        case OpCode::kExists:
        case OpCode::kGetData:
        case OpCode::kGetChildren:
        case OpCode::kGetChildren2: return path_of_next<wire::ReadRequest>(in);
        case OpCode::kGetAcl:
        case OpCode::kGetAllChildrenNumber: return path_of_next<wire::PathRequest>(in);
        default: return {};
    }
}

Operations operations_of_multi(std::string_view body) {
    Operations operations;
    wire::Decoder in(body);
    for (;;) {
        wire::MultiHeader header;
        wire::decode(in, header);
        if (in.failed()) return {};
        if (header.done) return operations;
        const auto left = in.rest().size();
        const auto path = next_path(header.op, in);
        if (path.empty()) return {};  // unknown operation: the start of the next one cannot be found
        operations.push_back({header.op, path, left - in.rest().size()});
    }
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

bool is_write(wire::OpCode op) {
    switch (op) {
        case wire::OpCode::kCreate:
        case wire::OpCode::kCreate2:
        case wire::OpCode::kCreateContainer:
        case wire::OpCode::kCreateTtl:
        case wire::OpCode::kDelete:
        case wire::OpCode::kSetData:
        case wire::OpCode::kSetAcl:
        case wire::OpCode::kMulti:
        case wire::OpCode::kReconfig:
        case wire::OpCode::kCloseSession: return true;
        default: return false;
    }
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
