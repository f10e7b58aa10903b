// zabd's extension by which a client reads a subtree as of one position (a snapshot), and follows it from there (a feed).
//
// Format    The request is an `exists` of the subtree's root. After its own fields come a SubtreeRequest and
//           kSubtreeMark. The reply has kSubtreeTag, and for a page of a snapshot also a batch. The batches of a feed come
//           later, as frames with the xid kXidFeed. A batch is a BatchHead, and then entries up to the end of the frame:
//           SubtreeNode or FeedChange. Their paths are relative to the root: "" is the root, and "/a" a child of it.
// Order     A snapshot is depth first, with parents before their children. A feed has the changes after its position in
//           commit order, and a batch ends only between two transactions.
// Rules     A caller sees a node if it may read every node from the root down to the parent. It gets the node's value and
//           stat if it may also read the node. Both have to hold at the entry's zxid, and when the entry is sent.
//           Snapshots and feeds end with their connection. A request with the id of one that exists replaces it.
//
// ZooKeeper and zabd 0.6 ignore the extension, and reply as to any `exists`.
#pragma once

#include "base/ids.hpp"
#include "base/lineage.hpp"
#include "wire/acl.hpp"
#include "wire/jute.hpp"
#include "wire/stat.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace zabd::wire {

inline constexpr std::string_view kSubtreeMark = "zabd-subtree";
inline constexpr std::int32_t kSubtreeTag = -4;  // where a Stat has the epoch of its czxid
inline constexpr Xid kXidFeed = -101;
/// A feed sends about so much for one request, which bounds what waits in its client.
inline constexpr std::size_t kFeedWindowBytes = 4 << 20;

/// The place after a transaction. It means the same at every member.
struct Position {
    HistoryId history = HistoryId::kNone;  // kNone: not known, so only the zxid is checked
    Zxid zxid{};

    static void fields(auto& self, auto&& visit) { visit(self.history, self.zxid); }
    friend bool operator==(const Position&, const Position&) = default;
};

/// "2f3a9c0d11e84b76-0x200000007".
[[nodiscard]] std::string position_text(Position position);
/// nullopt: the text has another form. A zxid alone is no position, because another history may have it too.
[[nodiscard]] std::optional<Position> parse_position(std::string_view text);

enum class Depth : std::uint8_t { kNode, kChildren, kAll };

struct Scope {
    Depth depth = Depth::kAll;
    bool values = true;   // false: all data are null
    bool acls = false;    // a snapshot has them, as getACL shows them
    bool sorted = false;  // a snapshot has siblings by name, in runs of 8 MiB; otherwise by creation

    static void fields(auto& self, auto&& visit) { visit(self.depth, self.values, self.acls, self.sorted); }
};

struct SubtreeRequest {
    /// kFirstPage begins a snapshot. Requests for further pages may be pipelined. kClose ends a snapshot or a feed.
    enum class Action : std::uint8_t { kFollow, kFirstPage, kNextPage, kClose };
    Action action = Action::kClose;
    std::int64_t id = 0;  // chosen by the client
    Scope scope{};
    Position after{};  // for kFollow. The server must have applied it: if in doubt, send a sync first

    static void fields(auto& self, auto&& visit) { visit(self.action, self.id, self.scope, self.after); }
};

/// All but the first two end a feed, and all but kMore end a snapshot.
enum class BatchStatus : std::uint8_t {
    kMore,
    kComplete,      // the last page; or the server has applied no later change for this feed
    kPaused,        // the feed's window is used up: ask again
    kInterrupted,   // by the loss of the leader, a restart, or a lack of memory: ask again, and begin a snapshot anew
    kTooOld,        // the log no longer has the transactions after the position
    kOtherHistory,  // this history does not have the position, for example after a restore
    kNoAuth,        // the caller may not read the root
};

struct BatchHead {
    std::int64_t id = 0;
    BatchStatus status = BatchStatus::kInterrupted;
    Position position{};  // of the snapshot; or the feed has sent all changes up to here

    static void fields(auto& self, auto&& visit) { visit(self.id, self.status, self.position); }
};

/// A snapshot of a root that does not exist has no node.
struct SubtreeNode {
    std::string_view path;
    bool readable = false;  // false: the fields below are empty, and the nodes below it are left out
    Stat stat{};
    std::int64_t owner = 0;  // as in znode/owner.hpp
    std::optional<std::string_view> data{};
    AclList acl{};

    static void fields(auto& self, auto&& visit) {
        visit(self.path, self.readable, self.stat, self.owner, self.data, self.acl);
    }
};

enum class ChangeType : std::uint8_t {
    kCreated,
    kChanged,
    kDeleted,
    kCreatedUnreadable,  // only its deletion follows
    /// The caller's view of this node and all below it may have changed in ways that the feed cannot tell: an ACL was
    /// set, or is not known any more, or a session with very many ephemerals has ended. The feed goes on.
    kReadAgain,
};

struct FeedChange {
    ChangeType type = ChangeType::kReadAgain;
    Zxid zxid{};
    std::int64_t time_ms = 0;
    std::string_view path{};
    std::optional<std::string_view> data{};  // kCreated, kChanged
    std::int32_t version = 0;                // kChanged
    std::int64_t ephemeral_owner = 0;        // kCreated

    static void fields(auto& self, auto&& visit) {
        visit(self.type, self.zxid, self.time_ms, self.path, self.data, self.version, self.ephemeral_owner);
    }
};

/// Passes each entry to `visit`. False: the bytes are malformed from some entry on.
template <class Entry>
[[nodiscard]] bool for_each_entry(std::string_view entries, auto&& visit) {
    for (Decoder in(entries); !in.rest().empty();) {
        Entry entry;
        decode(in, entry);
        if (in.failed()) return false;
        visit(entry);
    }
    return true;
}

/// The path of an entry, from a path at or below the root, and the reverse.
[[nodiscard]] std::string_view relative_path(std::string_view root, std::string_view path);
[[nodiscard]] std::string absolute_path(std::string_view root, std::string_view relative);

}  // namespace zabd::wire
