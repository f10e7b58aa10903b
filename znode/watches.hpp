// The watches of this server's connections. Not replicated.
//
// Standard watches are in one of two tables, data (getData, exists) or child (getChildren), and fire once. Persistent
// watches are in both tables. Persistent recursive watches see the path and all below it, but never
// kNodeChildrenChanged. A lock watch is in the data table, and fires once, but not for a change of its node
// (wire/place_request.hpp). A feed is in the data table only to be counted: it never fires, and no WatcherType means
// it. One path can have watches of several kinds.
//
// Order     The watchers of a path are in ascending order of connections: the same inputs give the same output.
// Bounds    The caller limits the number of watches, and removes those of a connection that has gone.
//           An event costs one pass over its path, and one step for each watcher of that path if any of their watches
//           fires once. Persistent watchers cost nothing here: they are reported as a WatcherGroup. The table grows by
//           one bucket at a time.
#pragma once

#include "base/assert.hpp"
#include "base/ids.hpp"
#include "wire/requests.hpp"
#include "znode/path.hpp"
#include "znode/path_index.hpp"
#include "znode/path_trie.hpp"
#include "znode/stable_array.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

namespace zabd::znode {

enum class WatchKind : std::uint8_t { kData, kChild, kPersistent, kPersistentRecursive, kLock, kFeed };

/// Running counts of the entries in a table of paths, for a few chosen subtrees. Limits of tenants need them.
///
/// New subtrees are counted in slices, while the table may change. Until that is done their counts are too low.
///
/// Bounds    A change costs the length of its path, however many subtrees there are.
class SubtreeCounts {
public:
    using Tops = std::set<std::string>;

    /// From now on these subtrees are counted.
    void choose(const Tops& tops) {
        auto former = std::exchange(*this, {});
        for (const auto& top : tops) {
            const auto known = former.places_.find(top);
            const bool whole = known != former.places_.end() && former.is_whole(former.counts_[known->second]);
            const auto place = static_cast<std::uint32_t>(counts_.size());
            counts_.push_back({whole ? former.counts_[known->second].entries : 0, !whole});
            places_.emplace(top, place);
            tops_.add(top, place);
            if (!whole) slots_counted_ = 0;
        }
    }
    [[nodiscard]] bool is_behind() const { return slots_counted_ != kAllSlots; }
    /// Counts up to `max` of the table's `slots` for the new subtrees. at(slot) returns a path and its number of entries.
    void catch_up(std::size_t slots, std::size_t max, auto&& at) {
        if (!is_behind()) return;
        ZABD_ASSERT(slots_counted_ <= slots);
        for (; slots_counted_ < slots && max != 0; ++slots_counted_, --max) {
            const auto [path, entries] = at(slots_counted_);
            tops_.for_each_covering(path, [&](std::string_view, std::uint32_t place) {
                if (counts_[place].is_new) counts_[place].entries += entries;
            });
        }
        if (slots_counted_ == slots) slots_counted_ = kAllSlots;
    }

    void add(std::size_t slot, std::string_view path) {
        for_each_counting(slot, path, [](Count& count) { ++count.entries; });
    }
    void remove(std::size_t slot, std::string_view path) {
        for_each_counting(slot, path, [](Count& count) {
            ZABD_ASSERT(count.entries != 0);
            --count.entries;
        });
    }
    /// `top` must have been chosen.
    [[nodiscard]] std::size_t in(const std::string& top) const { return counts_[places_.at(top)].entries; }

private:
    static constexpr std::size_t kAllSlots = SIZE_MAX;
    struct Count {
        std::size_t entries;
        bool is_new;  // at the last choose(), so it has only the slots before slots_counted_
    };

    [[nodiscard]] bool is_whole(const Count& count) const { return !count.is_new || !is_behind(); }
    void for_each_counting(std::size_t slot, std::string_view path, auto&& visit) {
        if (counts_.empty()) return;
        tops_.for_each_covering(path, [&](std::string_view, std::uint32_t place) {
            if (!counts_[place].is_new || slot < slots_counted_) visit(counts_[place]);
        });
    }

    std::vector<Count> counts_;
    std::map<std::string, std::uint32_t> places_;  // this and the next: of each subtree in counts_
    PathTrie tops_;
    std::size_t slots_counted_ = kAllSlots;
};

class Watches {
public:
    struct Watch {
        std::string_view path;
        ConnectionId connection = ConnectionId::kNone;
        WatchKind kind = WatchKind::kData;
    };
    /// Adding the same watch again has no effect.
    void add(const Watch& watch);

    /// The connections that have a persistent watch of one kind on one path. Valid while revision() stays the same.
    enum class WatcherGroup : std::uint64_t {};
    /// The connections to notify of an event. One may appear more than once.
    struct Fired {
        std::vector<ConnectionId> once;  // their standard watches are removed
        std::vector<WatcherGroup> groups;
    };
    /// Clears `fired` first.
    void fire(wire::EventType type, std::string_view path, Fired& fired);
    /// The same for the lock watches of a path.
    void fire_lock(std::string_view path, Fired& fired);
    void for_each_in(WatcherGroup group, const std::function<void(ConnectionId)>& visit) const;
    /// Changes whenever a persistent watch comes or goes.
    [[nodiscard]] std::uint64_t revision() const { return revision_; }

    /// Does the connection have a watch of this type on exactly this path? kData and kChildren mean standard watches.
    [[nodiscard]] bool has(std::string_view path, ConnectionId connection, wire::WatcherType type) const;
    /// False if there was none.
    bool remove(std::string_view path, ConnectionId connection, wire::WatcherType type);
    /// It must exist.
    void remove(const Watch& watch);
    /// Removes the connection's watches of up to `paths_max` paths, and returns how many these were.
    std::size_t remove_some(ConnectionId connection, std::size_t paths_max);

    [[nodiscard]] bool empty() const { return owners_.empty(); }
    [[nodiscard]] std::size_t count() const { return count_; }          // pairs of path and connection, in both tables
    [[nodiscard]] std::size_t count_of(ConnectionId connection) const;  // paths that the connection watches
    [[nodiscard]] std::uint64_t memory_bytes() const { return memory_bytes_; }  // roughly
    /// Counts of the data watch table, the only one that the four-letter words show.
    struct DataCounts {
        std::size_t connections = 0;
        std::size_t paths = 0;
        std::size_t watches = 0;
    };
    [[nodiscard]] const DataCounts& data_counts() const { return data_counts_; }
    /// From now on subtrees() counts pairs of path and connection in `tops`.
    void count_in(const SubtreeCounts::Tops& tops) { subtrees_.choose(tops); }
    /// Counts the existing watches of up to `paths_max` paths for a new subtree, if there is one.
    void count_some(std::size_t paths_max);
    [[nodiscard]] const SubtreeCounts& subtrees() const { return subtrees_; }

    /// At most `max` of the connection's watched paths, beginning with number `from`. The order has no meaning.
    void for_each_of(ConnectionId connection, std::size_t from, std::size_t max,
                     const std::function<void(std::string_view path, const std::vector<WatchKind>&)>& visit) const;
    /// The data table path by path, from place `from` on, until about `max` watchers and places are looked at. Returns
    /// the place of the next path; 0: there is none. A path keeps its place for as long as it is watched.
    std::size_t for_each_data_watch(std::size_t from, std::size_t max,
                                    const std::function<void(std::string_view path, ConnectionId)>& visit) const;

private:
    using Kinds = std::uint8_t;  // bit set of WatchKind

    struct Watcher {
        ConnectionId connection = ConnectionId::kNone;
        std::uint32_t place = 0;  // index of the path in Owner::paths
        Kinds kinds = 0;          // 0: a tombstone, because erasing would shift all later watchers
    };
    struct Path {
        std::string text;
        std::vector<Watcher> watchers;           // empty: the slot is free
        std::array<std::uint32_t, 6> by_kind{};  // how many watchers have each WatchKind
        std::uint32_t tombstones = 0;            // among `watchers`
        Slot next_free = kNoSlot;

        [[nodiscard]] bool any(Kinds kinds) const;
    };
    struct Owner {
        std::vector<Slot> paths;
        std::size_t data_watches = 0;
    };

    [[nodiscard]] Slot slot_of(std::string_view path) const;
    Slot add_path(std::string_view path);
    void fire_once(Slot slot, Kinds firing, std::vector<ConnectionId>& notified);
    void add_group(Slot slot, WatchKind kind, Fired& fired) const;
    void change_kinds(Slot slot, Watcher& watcher, Kinds kinds);
    void count_kinds(Slot slot, Owner& owner, Kinds before, Kinds after);
    /// Removes tombstones if there are many. Invalidates references to the path and its watchers.
    void remove_kinds(std::string_view path, ConnectionId connection, Kinds kinds);
    void sweep(Slot slot);

    StableArray<Path> paths_;
    PathIndex index_;  // of paths_
    Slot first_free_ = kNoSlot;
    std::unordered_map<ConnectionId, Owner> owners_;
    PathTrie recursive_;  // the paths with recursive watches, and their slots
    std::size_t count_ = 0;
    DataCounts data_counts_;
    SubtreeCounts subtrees_;
    std::uint64_t memory_bytes_ = 0;
    std::uint64_t revision_ = 0;
};

}  // namespace zabd::znode
