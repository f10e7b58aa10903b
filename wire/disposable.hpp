// A *disposable* node is the path of a lock, which nobody has asked for. zabd deletes it like a container, but only as long
// as nobody has written its data or its ACL.
//
// Format    It is a persistent node, which the transaction that creates it also sets twice to no data. No other program
//           has a reason to do that, and any later write ends the mark. So it needs no new request, transaction or
//           file format, and ZooKeeper simply keeps the node.
#pragma once

#include "base/ids.hpp"
#include "wire/stat.hpp"

#include <cstddef>
#include <cstdint>

namespace zabd::wire {

inline constexpr std::int32_t kDisposableVersion = 2;

/// For a persistent node.
[[nodiscard]] constexpr bool has_disposable_mark(std::int32_t version, Zxid czxid, Zxid mzxid, std::size_t data_bytes) {
    return version == kDisposableVersion && mzxid == czxid && data_bytes == 0;
}

[[nodiscard]] constexpr bool is_disposable(const Stat& stat) {
    return stat.ephemeral_owner == 0 && stat.aversion == 0 &&
           has_disposable_mark(stat.version, stat.czxid, stat.mzxid, static_cast<std::size_t>(stat.data_length));
}

}  // namespace zabd::wire
