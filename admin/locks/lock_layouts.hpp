// Finds locks, semaphores, elections, barriers and queues in the tree by the node names that their recipes use.
//
// Use       Call add() for the nodes that may belong to a recipe, in any order, and then for those of markers_wanted()
//           that exist. Then read the data of the nodes in limits_wanted() and call find() with the numbers.
// Effects   none.
// Format    The layout `curator` is that of Curator, go-zk, and the recipes of zabd's client, which write the same
//           names. `kazoo` is that of kazoo, and zabd's recipes with the kazoo flavor. `zookeeper` is that of the
//           examples of ZooKeeper's documentation (x-<session>-N, n_N).
// Bounds    The caller limits memory by the number of nodes that it adds. Node names are untrusted text.
//
// - The result has holders and waiters in the order of the queue. Lock: the first contender holds. Read-write lock: the
//   readers in front of the first writer hold. Semaphore: the leases hold, except that of an owner who is still
//   acquiring. Double barrier: the members hold once it is open. Queue: claimed entries hold, the others wait.
// - Curator's LeaderSelector and kazoo's Election use the names of locks, so they appear as locks. A single barrier, a
//   shared counter and group membership have no names of their own and are not found.
// - Contenders of Curator and of kazoo on the same path do not see each other, so both hold the lock. The result then
//   has an entry for each of them.
#pragma once

#include "base/ids.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::admin {

/// If the caller may not read it, only the path is set.
struct LockNode {
    std::string path;
    SessionId session = SessionId::kNone;  // owner of an ephemeral node
    Zxid czxid{};
    std::int64_t ctime_ms = 0;

    friend bool operator==(const LockNode&, const LockNode&) = default;
};

enum class LockKind : std::uint8_t { kLock, kReadWriteLock, kSemaphore, kElection, kBarrier, kQueue };
[[nodiscard]] std::string_view name_of(LockKind kind);  // "read_write_lock"

struct LockEntry {
    LockNode node;
    enum class Mode : std::uint8_t { kNone, kRead, kWrite } mode = Mode::kNone;
};

struct LockView {
    std::string path;
    LockKind kind = LockKind::kLock;
    std::string_view layout;  // "curator", "kazoo", "zookeeper"
    std::vector<LockEntry> holders;
    std::vector<LockEntry> waiting;
    std::size_t unlisted = 0;  // further entries of a queue
    /// A semaphore's number of leases. Curator does not store it, so there it is known only while a client waits.
    std::optional<std::size_t> limit{};
};

/// Whether an ephemeral node with this name can belong to a recipe.
[[nodiscard]] bool is_recipe_name(std::string_view name);
/// The same for other nodes: entries of queues, and contenders that outlive their sessions.
[[nodiscard]] bool is_persistent_recipe_name(std::string_view name);
/// Whether the name is only a random id, as in service registries, barriers and kazoo's semaphores.
[[nodiscard]] bool is_id(std::string_view name);

class LockFinder {
public:
    LockFinder();
    ~LockFinder();
    LockFinder(LockFinder&&) noexcept;

    /// Keeps the node only if its name occurs in a recipe, and only once.
    void add(LockNode node);
    /// Records how many children of `path` were not added.
    void set_unlisted(const std::string& path, std::size_t children);

    /// Paths of marker nodes, whose existence means that a barrier is open or that a queue has claims.
    [[nodiscard]] std::vector<std::string> markers_wanted() const;
    /// Paths of semaphore nodes whose data contain the number of leases.
    [[nodiscard]] std::vector<std::string> limits_wanted() const;
    /// The result in order of paths. `limits`: the numbers from the data of limits_wanted(); leave out nodes whose data
    /// is not a number.
    [[nodiscard]] std::vector<LockView> find(const std::map<std::string, std::size_t>& limits) const;

private:
    struct Impl;
    std::unique_ptr<Impl> impl_;
};

}  // namespace zabd::admin
