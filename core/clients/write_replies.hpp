// The reply to a write, from the results of its transaction.
#pragma once

#include "wire/error_codes.hpp"
#include "wire/jute.hpp"
#include "wire/opcodes.hpp"
#include "znode/apply.hpp"

#include <span>
#include <string_view>
#include <vector>

namespace zabd::core {

using Results = std::span<const znode::OperationResult>;

/// Whether answering the write may take its frame again.
[[nodiscard]] inline bool needs_frame(wire::OpCode op) { return op == wire::OpCode::kMulti || is_keeper(op); }

/// One result for each operation of such a write, from those of its multi transaction. One of Keeper's operations has
/// several there (wire/keeper.hpp). Returns `of_txn`, or else `kept`, which has views into `frame`.
[[nodiscard]] Results results_by_operation(wire::OpCode op, std::string_view frame, Results of_txn,
                                           std::vector<znode::OperationResult>& kept);

/// Appends the reply's body and returns the error for its header. `op` is the operation that the client requested,
/// `type` the type of the transaction. If an operation of a multi fails, the transaction is still a multi: the error is
/// then in its results, not in the header.
wire::ErrorCode encode_write_reply(wire::OpCode op, wire::OpCode type, Results results, wire::Encoder& out);

}  // namespace zabd::core
