// zabd's extension of setData, setACL, delete and multi: an operation fails with BadVersion unless its node has a given
// czxid. A version alone cannot tell a node from a later one at the same path.
//
// Format    After the request's own fields: a vector of CzxidCondition, and kCzxidMark. No transaction contains them.
//           If an operation has two entries, the first has the aversion that the node must have, in place of a czxid.
//
// ZooKeeper does not read the conditions. 0.6.0 reads only the last entry of each operation.
#pragma once

#include "base/ids.hpp"

#include <cstdint>
#include <string_view>

namespace zabd::wire {

struct CzxidCondition {
    std::int32_t operation = 0;  // its index in a multi, else 0
    Zxid czxid;
    static void fields(auto& self, auto&& visit) { visit(self.operation, self.czxid); }
};

inline constexpr std::string_view kCzxidMark = "zabd-czx";

}  // namespace zabd::wire
