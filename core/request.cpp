#include "core/request.hpp"

namespace zabd::core {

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

}  // namespace zabd::core
