// Recognises the writes that add a tenant, without a state.
#pragma once

#include "wire/opcodes.hpp"

#include <string_view>

namespace zabd::core {

/// Whether the encoded transaction creates a tenant's record. It may be malformed.
[[nodiscard]] bool adds_tenant(std::string_view txn);
/// Whether a client's write asks for that. Likewise.
[[nodiscard]] bool requests_tenant(wire::OpCode op, std::string_view body);

}  // namespace zabd::core
