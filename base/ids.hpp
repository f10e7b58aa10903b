// Ids and numbers that must not be mixed up, each with its own type. All are plain values, ordered like their numbers.
//
// Format    The high 32 bits of a zxid are the epoch, the low 32 bits the counter. Zxids are compared as unsigned
//           numbers.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <optional>

namespace zabd {

using Epoch = std::uint32_t;
using Counter = std::uint32_t;

/// A client's number for one of its requests. The server only copies it into the reply.
using Xid = std::int32_t;

/// Id of a transaction and its position in the history. 0 is before the first one.
struct Zxid {
    std::uint64_t value = 0;

    static constexpr Zxid of(Epoch epoch, Counter counter) {
        return Zxid{(static_cast<std::uint64_t>(epoch) << 32) | counter};
    }
    [[nodiscard]] constexpr Epoch epoch() const { return static_cast<Epoch>(value >> 32); }
    [[nodiscard]] constexpr Counter counter() const { return static_cast<Counter>(value); }

    friend constexpr auto operator<=>(const Zxid&, const Zxid&) = default;
};

/// Counter 0: stands for an epoch before its first transaction.
[[nodiscard]] constexpr Zxid start_of(Epoch epoch) { return Zxid::of(epoch, 0); }

/// May `next` come directly after `before` in a history? It has the next counter, or is the first one of a later epoch.
[[nodiscard]] constexpr bool follows(Zxid before, Zxid next) {
    if (next.epoch() > before.epoch()) return next.counter() == 1;
    return next.epoch() == before.epoch() && next.counter() != 0 && next.counter() - 1 == before.counter();
}

/// On the wire -1, which means "unknown". It is also the highest possible zxid.
inline constexpr Zxid kZxidUnknown{~std::uint64_t{0}};

/// A client's session. 0: none.
enum class SessionId : std::int64_t { kNone = 0 };

/// A client's connection to this server. Never reused while the process runs. 0: none.
enum class ConnectionId : std::uint64_t { kNone = 0 };

/// A connection on the quorum port. Never reused while the process runs. 0: none.
enum class LinkId : std::uint64_t { kNone = 0 };

/// Number of a member of the ensemble (myid).
enum class ServerId : std::uint32_t {};

/// Top byte of the owner field of TTL nodes. The owner field of an ephemeral is a session id, which must not begin so.
inline constexpr std::uint8_t kNoSessionByte = 0xff;

/// Converts a server number received from another server. nullopt if no server can have it.
[[nodiscard]] constexpr std::optional<ServerId> server_id(std::int64_t number) {
    if (number < 0 || number > std::numeric_limits<std::int32_t>::max()) return std::nullopt;
    return static_cast<ServerId>(number);
}

/// Top byte of the ids of sessions that this server opens. It must not be kNoSessionByte.
[[nodiscard]] constexpr std::uint8_t session_byte(ServerId server) { return static_cast<std::uint8_t>(server); }
[[nodiscard]] constexpr bool began_at(SessionId session, ServerId server) {
    return static_cast<std::uint64_t>(session) >> 56 == session_byte(server);
}

/// Number of a znode in the checkpoint. Numbers are given in order of creation and never reused, so a parent's number
/// is always lower than those of its children. 0: none; 1: the root.
enum class NodeId : std::uint64_t { kNone = 0, kRoot = 1 };

}  // namespace zabd

template <>
struct std::hash<zabd::Zxid> {
    std::size_t operator()(const zabd::Zxid& zxid) const noexcept { return std::hash<std::uint64_t>{}(zxid.value); }
};
