// The record of an attachment: a client has reconnected to its session, at some member.
//
// Format    An error transaction of the session, with the error SessionMoved and an xid that names the member.
//           ZooKeeper logs and ignores it, like any error for a client that is not its own.
#pragma once

#include "base/ids.hpp"
#include "wire/error_codes.hpp"
#include "wire/txns.hpp"

#include <cstdint>
#include <optional>

namespace zabd::wire {

inline constexpr ErrorCode kAttachmentError = ErrorCode::kSessionMoved;

/// Below zero, where clients have no writes.
[[nodiscard]] constexpr Xid attachment_xid(ServerId member) { return -1 - static_cast<Xid>(member); }

/// The member that the record names. nullopt: the transaction is something else.
[[nodiscard]] inline std::optional<ServerId> attached_member(const TxnHeader& header, ErrorCode error) {
    if (header.type != OpCode::kError || error != kAttachmentError) return std::nullopt;
    return server_id(-1 - std::int64_t{header.xid});
}

}  // namespace zabd::wire
