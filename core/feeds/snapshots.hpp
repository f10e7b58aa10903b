// The snapshots that this server's clients are reading (wire/feed.hpp). Writes never wait for them. Not replicated.
//
// Rules     A snapshot that fits into its first page leaves nothing here. Any other is kept until its last page, and
//           the nodes that change in its subtree meanwhile are saved first (former_nodes.hpp).
// Bounds    All together take what events may take. Beyond that the oldest is interrupted, and so is one that is not
//           read for kIdleMax. If the walks alone take half, new ones are interrupted instead, so that some finish.
#pragma once

#include "core/clients/client_state.hpp"
#include "core/clients/limiter.hpp"
#include "core/context.hpp"
#include "core/feeds/former_nodes.hpp"
#include "core/feeds/snapshot_walk.hpp"
#include "wire/feed.hpp"
#include "znode/apply.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace zabd::core {

class Snapshots {
public:
    static constexpr Millis kIdleMax{600'000};

    /// `tenants` outlives this.
    Snapshots(const CoreContext& core, Limiter& limiter) : core_(core), limiter_(limiter) {}

    /// For kFirstPage and kNextPage: appends the page's entries. `root` is a valid path. All lookups share one set of ids.
    [[nodiscard]] wire::BatchHead page(const Client& client, std::string_view root, const wire::SubtreeRequest& request,
                                       std::string& entries, SnapshotWalk::Room* room = nullptr);
    void close(const Client& client, std::int64_t id);
    void drop(ConnectionId connection);

    /// In the state just before the transaction.
    void applying(std::string_view txn) {
        if (!open_.empty()) save_for(txn);
    }
    void state_replaced();
    void time_passed();

private:
    using Key = std::pair<ConnectionId, std::int64_t>;
    struct Open {
        SnapshotWalk walk;
        Instant used_at;
        std::size_t bytes = 0;  // its part of walk_bytes_
    };
    using Entry = std::map<Key, Open>::iterator;

    void remove(Entry entry);
    void save_for(std::string_view txn);
    [[nodiscard]] bool covers(std::string_view path) const;
    /// Drops a saved node that no snapshot needs. False: there is none.
    bool drop_unneeded();
    void keep_within_memory();

    CoreContext core_;
    Limiter& limiter_;
    std::map<Key, Open> open_;
    std::set<std::pair<Zxid, Key>> by_position_;
    std::multiset<std::string, std::less<>> roots_;
    FormerNodes former_;
    std::size_t walk_bytes_ = 0;
    Instant sweep_at_{};
    std::vector<znode::Effect> effects_;  // scratch
};

}  // namespace zabd::core
