// A subtree as it was at some moment, and what has happened to it since.
//
// Sources   an archive, a running server's log, or the first and then the second. A log alone will do only while it
//           begins with the first transaction.
// Bounds    Only the subtree and its ancestors are built, so that a server can do this beside its own tree.
// Errors    ErrorKind::kBadConfig for an invalid path, a moment that is not covered, or too large a subtree; those of
//           zxid_at(), Replay and Source.
#pragma once

#include "backup/history_chain.hpp"
#include "backup/source.hpp"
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
    // The rest is not in the binary form. Of a recursive delete, the fields above are those of its root.
    Zxid czxid{};  // of a deleted node
    Zxid zxid_first{};
    std::size_t nodes = 1;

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
    Zxid zxid;                        // the last one at the moment
    Zxid zxid_end;                    // the last one that was read
    std::vector<PastNode> ancestors;  // at the moment
    std::vector<PastNode> nodes;      // at the moment
    std::vector<PastNode> nodes_end;  // at zxid_end
    std::vector<PastChange> changes;  // the last kPastChangesMax between the two, oldest first
    std::int64_t changes_total = 0;
    // 0.2.0 neither sends nor reads the rest.
    HistoryId history{};
    std::vector<PastCounter> counters;  // the highest ones since, of the moment's nodes whose counters have risen

    static void fields(auto& self, auto&& visit) {
        visit(self.zxid, self.zxid_end, self.ancestors, self.nodes, self.nodes_end, self.changes, self.changes_total,
              self.history, self.counters);
    }
    /// nullopt: incomplete.
    static std::optional<Past> parse(std::string bytes);
};

struct PastQuery {
    std::string path;
    backup::RecoveryTarget target{};
    bool shallow = false;              // only the node and its children
    bool with_changes = true;          // false: nothing after the moment is read
    bool grouped = false;              // a recursive delete is one change
    std::size_t bytes_max = SIZE_MAX;  // of memory for the subtree, roughly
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
