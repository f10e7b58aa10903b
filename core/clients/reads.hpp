// The operations that change nothing, answered from the tree of this server.
//
// Effects   none, except that some register or remove watches.
// Results   body and error are those of ZooKeeper, and so is the order of the checks.
// Bounds    the watches (client_watches.hpp) and the size of a multiRead's reply
//           (kMultiReadBytesMax), because a small request must not cause an unlimited reply. Above either bound the
//           error is SystemError.
#pragma once

#include "core/clients/client_state.hpp"
#include "core/clients/client_watches.hpp"
#include "core/request.hpp"
#include "core/work.hpp"
#include "wire/error_codes.hpp"
#include "wire/jute.hpp"
#include "wire/opcodes.hpp"
#include "wire/requests.hpp"
#include "znode/acl_rules.hpp"
#include "znode/apply.hpp"

#include <cstddef>
#include <string_view>

namespace zabd::core {

struct ReadContext {
    const znode::State& state;
    ClientWatches& watches;
    const Client& client;
    znode::Permissions& permissions;  // of that client
    Work& work;                       // for what a read costs beyond the bytes of its reply
    Outputs& out;                     // for limits that it hits
    bool check_acls = true;
};

struct ReadOutcome {
    wire::ErrorCode error = wire::ErrorCode::kOk;
    bool keep_body = false;  // the reply has a body although `error` is set (multiRead)
};

inline constexpr std::size_t kMultiReadBytesMax = 32 << 20;

/// Whether read() answers this operation.
[[nodiscard]] bool is_read(wire::OpCode op);
/// It, or another one that is answered from this server's state in the session's order.
[[nodiscard]] bool is_answered_here(wire::OpCode op);
/// The bytes of data that a read of this path would return now; of names or an ACL, by estimate.
[[nodiscard]] std::size_t result_bytes(wire::OpCode op, std::string_view path, const znode::State& state);
/// About how many bytes the request would be answered with now. Costs a look-up for each of its operations.
[[nodiscard]] std::size_t answer_bytes(const Request& request, const znode::State& state, SessionId session);

/// Appends the reply's body to `out`.
ReadOutcome read(wire::OpCode op, std::string_view body, const ReadContext& context, wire::Encoder& out);

}  // namespace zabd::core
