// zabd's extension of setData, setACL, delete and multi: an operation fails with BadVersion unless its node has a given
// czxid. A version alone cannot tell a node from a later one at the same path.
//
// Format    After the request's own fields: a vector of CzxidCondition, and kCzxidMark. No transaction contains them.
//
// ZooKeeper and 0.3.0 do not read the conditions.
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
