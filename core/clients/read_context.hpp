// What a read or a setWatches works with, and how much it returns.
#pragma once

#include "core/clients/client_watches.hpp"
#include "znode/acl_rules.hpp"
#include "znode/apply.hpp"

#include <cstddef>

namespace zabd::core {

struct ReadContext {
    const znode::State& state;
    ClientWatches& watches;
    const Client& client;
    znode::Permissions& permissions;  // of that client
    Work& work;                       // for what a read costs beyond the bytes of its reply
    Outputs& out;                     // has the reply, and the limits that it hits
    std::size_t reply_bytes_max = 0;  // for a listing or a multiRead
    bool check_acls = true;
};

/// The bytes of data, names or ACL that a read of this node would return now.
[[nodiscard]] inline std::size_t result_bytes(wire::OpCode op, const znode::Node& node, const znode::State& state) {
    if (op == wire::OpCode::kGetChildren || op == wire::OpCode::kGetChildren2)
        return state.tree.store().child_list_bytes(node);
    return op == wire::OpCode::kGetAcl    ? state.acls.encoded_bytes(node.acl)
           : op == wire::OpCode::kGetData ? node.data.size()
                                          : 0;
}

}  // namespace zabd::core
