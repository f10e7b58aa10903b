#include "core/clients/write_replies.hpp"

#include "base/assert.hpp"
#include "core/request.hpp"
#include "wire/requests.hpp"

#include <algorithm>

namespace zabd::core {
namespace {

using wire::ErrorCode;
using wire::OpCode;

/// The type that an operation has in a multi's reply: all creates whose reply has a stat are create2 there.
OpCode answered_as(OpCode type) {
    const bool with_stat = type == OpCode::kCreateContainer || type == OpCode::kCreateTtl;
    return with_stat ? OpCode::kCreate2 : type;
}

void encode_result(OpCode op, const znode::OperationResult& result, wire::Encoder& out) {
    switch (op) {
        case OpCode::kCreate:
        case OpCode::kCreateIfNotExists: return wire::encode(out, wire::PathReply{result.path});
        case OpCode::kCreate2:
        case OpCode::kCreateContainer:
        case OpCode::kCreateTtl: return wire::encode(out, wire::PathStatReply{result.path, result.stat});
        case OpCode::kSetData:
        case OpCode::kSetAcl: return wire::encode(out, wire::StatReply{result.stat});
        case OpCode::kReconfig: return wire::encode(out, wire::DataReply{result.data, result.stat});
        default: return;  // header only
    }
}

void encode_multi(Results results, wire::Encoder& out) {
    for (const auto& result : results) {
        const bool is_error = result.type == OpCode::kError;
        wire::encode(out, wire::MultiHeader{is_error ? OpCode::kError : answered_as(result.type), false, result.error});
        if (is_error) {
            wire::encode(out, wire::ErrorReply{result.error});
        } else {
            encode_result(result.type, result, out);
        }
    }
    wire::encode(out, wire::kMultiEnd);
}

}  // namespace

Results results_by_operation(OpCode op, std::string_view frame, Results of_txn,
                             std::vector<znode::OperationResult>& kept) {
    const auto is_check = [](const znode::OperationResult& result) { return result.type == OpCode::kCheck; };
    if (std::ranges::none_of(of_txn, is_check)) return of_txn;
    auto next = of_txn.begin();
    for (const auto& operation : operations_of(op, body_of(frame))) {
        if (is_keeper(operation.op)) next = std::find_if(next, of_txn.end(), is_check);
        if (next == of_txn.end()) break;
        auto& result = kept.emplace_back(*next++);
        if (!is_keeper(operation.op)) continue;
        result.type = operation.op;
        result.path = operation.path;
    }
    return kept;
}

ErrorCode encode_write_reply(OpCode op, OpCode type, Results results, wire::Encoder& out) {
    if (op == OpCode::kMulti && type == OpCode::kMulti) {
        encode_multi(results, out);
        return ErrorCode::kOk;
    }
    ZABD_ASSERT(results.size() == 1);
    if (results[0].error != ErrorCode::kOk) return results[0].error;
    encode_result(op, results[0], out);
    return ErrorCode::kOk;
}

}  // namespace zabd::core
