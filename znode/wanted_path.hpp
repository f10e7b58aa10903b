// The node in which the leader records the wanted members. Only who may reconfigure can create or delete it.
#pragma once

#include <string_view>

namespace zabd::znode {

inline constexpr std::string_view kWantedRecordPath = "/zookeeper/wanted";

}  // namespace zabd::znode
