// zabd servers extend some packets of ZooKeeper's protocols. An extension comes after the packet's own fields, where
// ZooKeeper servers do not read, and begins with this mark.
#pragma once

#include <string_view>

namespace zabd::wire {

inline constexpr std::string_view kExtensionMark = "zabd";
/// The third byte of the flags after the mark is the sender's zabd.leaderPriority.
inline constexpr int kPriorityShift = 16;

}  // namespace zabd::wire
