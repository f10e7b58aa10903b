// The reads of one node's data or children, alone and together in a multiRead.
//
// Use       Each appends the reply's body to `out`. After an error, the caller discards that.
// Rules     A listing with contents needs READ on every child that it lists, and fails as a whole otherwise.
// Bounds    The send buffers, and kMultiReadBytesMax. A listing or a multiRead is sized before it is built, because a
//           small request must not cause an unlimited reply. It is built in one step, so it shows one state.
#pragma once

#include "core/clients/read_context.hpp"
#include "wire/error_codes.hpp"
#include "wire/jute.hpp"
#include "wire/opcodes.hpp"
#include "wire/requests.hpp"

#include <cstddef>
#include <functional>
#include <string_view>

namespace zabd::core {

wire::ErrorCode exists(const ReadContext& context, const wire::ReadRequest& request, wire::Encoder& out);
wire::ErrorCode get_data(const ReadContext& context, const wire::ReadRequest& request, wire::Encoder& out);
/// `op` is a listing.
ReadOutcome list(const ReadContext& context, wire::OpCode op, std::string_view body, wire::Encoder& out);
ReadOutcome multi_read(const ReadContext& context, std::string_view body, wire::Encoder& out);

/// The most that the answer to a multiRead or a listWithContents would take now. `find` gives each node that it names.
[[nodiscard]] std::size_t answer_bytes(wire::OpCode op, std::string_view body, const znode::State& state,
                                       const std::function<const znode::Node*(std::string_view)>& find);

}  // namespace zabd::core
