// The reply to a write, from the results of its transaction.
#pragma once

#include "wire/error_codes.hpp"
#include "wire/jute.hpp"
#include "wire/opcodes.hpp"
#include "znode/apply.hpp"

#include <span>

namespace zabd::core {

/// Appends the reply's body and returns the error for its header. `op` is the operation that the client requested,
/// `type` the type of the transaction. If an operation of a multi fails, the transaction is still a multi: the error is
/// then in its results, not in the header.
wire::ErrorCode encode_write_reply(wire::OpCode op, wire::OpCode type, std::span<const znode::OperationResult> results,
                                   wire::Encoder& out);

}  // namespace zabd::core
