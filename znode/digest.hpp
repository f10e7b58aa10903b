// The digest of one node, as ZooKeeper's version 2 has it: the CRC-32 of path, data, czxid, mzxid, pzxid, ctime, mtime,
// version, creations, aversion and owner. The root's path is empty in it. Nodes below /zookeeper/ have the digest 0.
#pragma once

#include "znode/node.hpp"

#include <cstdint>
#include <string_view>

namespace zabd::znode {

[[nodiscard]] std::uint32_t compute_digest(std::string_view path, std::string_view data, Zxid czxid,
                                           const NodeDetails& details);
[[nodiscard]] inline std::uint32_t compute_digest(const Node& node, std::string_view path) {
    return compute_digest(path, node.data.view(), node.czxid, node.details());
}

/// The digest after a change of the stat alone. It follows from before.digest, so the data are not read.
[[nodiscard]] std::uint32_t changed_digest(const NodeDetails& before, const NodeDetails& after, std::string_view path);

}  // namespace zabd::znode
