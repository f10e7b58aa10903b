// Rebuilds a subtree as of a recovery target, and lists its changes since then.
//
// The data come from an archive, a running server's log, or the archive followed by the log. The log alone suffices
// only while it still begins with the first transaction.
//
// Bounds    Only the subtree and its ancestors are built, so that a server can do this beside its own tree.
// Errors    ErrorKind::kBadConfig for an invalid path, a target that is not covered, or too large a subtree; those of
//           zxid_at(), Replay and Source.
#pragma once

#include "storage/backup/history_chain.hpp"
#include "storage/backup/source.hpp"
#include "wire/acl.hpp"
#include "wire/stat.hpp"

#include <string>
#include <vector>

namespace zabd::ops::past {

inline constexpr std::size_t kPastChangesMax = 1000;

struct PastNode {
    std::string path;
    std::string data{};
    wire::AclList acl{};
    wire::Stat stat{};
    std::int64_t owner = 0;  // encoded: znode/owner.hpp

    static void fields(auto& self, auto&& visit) { visit(self.path, self.data, self.acl, self.stat, self.owner); }
};

struct PastChange {
    Zxid zxid;
    std::int64_t time_ms = 0;
    SessionId session = SessionId::kNone;
    std::string operation{};  // "create", "setData", "setACL", "delete"
    std::string path{};
    std::string user{};  // transactions have none; a server adds it from its audit log
    // The remaining fields are not serialised. For a recursive delete, the fields above describe its root.
    Zxid czxid{};  // of a deleted node
    Zxid zxid_first{};
    std::size_t nodes = 1;
    std::optional<std::size_t> data_bytes{};  // these three only in a Changelog: what was written
    std::optional<std::string> data{};        // its beginning
    wire::AclList acl{};                      // of a setACL, without digests

    static void fields(auto& self, auto&& visit) {
        visit(self.zxid, self.time_ms, self.session, self.operation, self.path, self.user);
    }
};

/// How many children were ever created below a node. It is the number of the next sequential one.
struct PastCounter {
    std::string path;
    std::int64_t count = 0;

    static void fields(auto& self, auto&& visit) { visit(self.path, self.count); }
};

/// Lists of nodes have parents before their children.
struct Past {
    Zxid zxid;                        // the last one at the target
    Zxid zxid_end;                    // the last one that was read
    std::vector<PastNode> ancestors;  // at the target
    std::vector<PastNode> nodes;      // at the target
    std::vector<PastNode> nodes_end;  // at zxid_end
    std::vector<PastChange> changes;  // the last kPastChangesMax between the two, oldest first
    std::int64_t changes_total = 0;
    HistoryId history{};
    std::vector<PastCounter> counters;  // the peak values of those counters that have risen since the target

    static void fields(auto& self, auto&& visit) {
        visit(self.zxid, self.zxid_end, self.ancestors, self.nodes, self.nodes_end, self.changes, self.changes_total,
              self.history, self.counters);
    }
};

struct PastQuery {
    std::string path;
    backup::RecoveryTarget target{};
    bool shallow = false;              // only the node and its children
    bool with_changes = true;          // false: nothing after the target is read
    bool grouped = false;              // a recursive delete is one change
    std::size_t bytes_max = SIZE_MAX;  // of memory for the subtree, roughly
    Zxid earliest{};                   // the caller may not see the states before it, so such a target is refused
    bool moves_to_earliest = false;    // instead of being refused
};

/// `archive` or `server` may be nullptr.
Result<Past> read_past_subtree(const PastQuery& query, const backup::HistoryChain* archive, backup::Source* server);

/// A node that differs between two lists.
struct Difference {
    const PastNode* then = nullptr;  // nullptr: created since
    const PastNode* now = nullptr;   // nullptr: deleted since
    bool data = false;               // these two: if both are there
    bool acl = false;

    [[nodiscard]] const std::string& path() const { return (then != nullptr ? then : now)->path; }
    /// "created", "deleted", "data", "acl" or "data, acl".
    [[nodiscard]] std::string_view what() const;
};

/// Ordered by path. Points into the lists.
[[nodiscard]] std::vector<Difference> differences(const std::vector<PastNode>& then, const std::vector<PastNode>& now);

}  // namespace zabd::ops::past
