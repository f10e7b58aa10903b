// Changes transactions for ZooKeeper servers. Version 3.8.0 mishandles two kinds:
//
// - Given a create2 inside a multi, such a server applies the operations before it, omits the rest, and reports no
//   error. A create has the same effect there; its leaders write it too. From 3.7.2, 3.8.2 and 3.9.0 on, servers need
//   the create2 to answer with the node's stat, but no packet tells their version.
// - If a closeSession with its list of ephemerals is longer than kZookeeperTxnBytesMax, learners disconnect from their
//   leader, again and again. Without the list they find the ephemerals themselves.
#pragma once

#include "base/bytes.hpp"

#include <cstddef>

namespace zabd::wire {

inline constexpr std::size_t kZookeeperTxnBytesMax = 0xfffff;  // the default of jute.maxbuffer

/// What the ZooKeeper servers of an ensemble accept.
struct ZookeeperDialect {
    bool create2_in_multi = false;
    std::size_t request_bytes_max = kZookeeperTxnBytesMax;  // their jute.maxbuffer
    std::size_t txn_bytes_max = 2 * kZookeeperTxnBytesMax;  // with its extrasize. A longer packet ends their link
};

/// The encoded transaction (header and body) for a ZooKeeper server. Returns the same bytes if nothing has to change,
/// or if they are not a transaction.
[[nodiscard]] Bytes txn_for_zookeeper(const Bytes& txn, const ZookeeperDialect& dialect = {});

}  // namespace zabd::wire
