// Converts a transaction that ZooKeeper logged or proposed to zabd's format.
//
// Format    Header, record, and since 3.6 usually a digest of the tree after the transaction (version 2). zabd's format
//           has no digest.
//
// - Older releases do not list the ephemerals that a closeSession deletes: then the list is empty here. Still older
//   ones omit the parent's count of creations in a create: then it is -1 (see znode's ApplyMode::kFuzzy).
// - A reconfig becomes a setData of /zookeeper/config, which has the same effect.
#pragma once

#include "wire/txns.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace zabd::wire {

struct ZookeeperTxn {
    TxnHeader header;
    std::string body;  // without the digest
    std::optional<std::uint64_t> digest;
};

/// nullopt if the bytes are not a transaction, or its type is unknown.
[[nodiscard]] std::optional<ZookeeperTxn> read_zookeeper_txn(std::string_view bytes);

/// Whether a digest follows the record in `body`. Only a ZooKeeper leader adds one.
[[nodiscard]] bool has_zookeeper_digest(OpCode type, std::string_view body);

}  // namespace zabd::wire
