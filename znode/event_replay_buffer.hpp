// The watch events of recent transactions. When a client with persistent watches reconnects, the events that it has
// missed are replayed from here.
//
// The events are the triggers of znode/apply, as they were when each transaction was applied: the same ones that raise
// live events. So this buffer is local to each server, and begins with the first transaction that it applied after its
// start, or after a leader's snapshot.
//
// Bounds    The buffer takes at most bytes_max. The oldest transactions are dropped first, many at once.
//           Each event takes 16 bytes and its path: 65 bytes for a node that is created at a path of 25 characters (its
//           parent has an event too), 41 bytes for a change of its data.
//           It takes about 0.1 us to add a new node, and 5 ns to pass over an event: 1 ms for all that fit into 8 MiB.
#pragma once

#include "base/ids.hpp"
#include "wire/acl.hpp"
#include "wire/requests.hpp"
#include "znode/acl_table.hpp"
#include "znode/apply.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::znode {

/// When something has last changed below a path.
///
/// Why       Most clients watch what seldom changes. When they reconnect, one look here shows that they have missed
///           nothing, and no events have to be searched.
/// Format    A table of fixed size, indexed by a hash of the path. Paths that share an entry share the time of the
///           later change, so below() may return too high a zxid, but never too low a one.
class LastChanges {
public:
    /// Earlier changes are not known.
    explicit LastChanges(Zxid since) : since_(since), entries_(kEntries) {}

    /// Changes up to `zxid` are not known.
    void forget(Zxid zxid) { since_ = zxid; }
    /// The node at `path` has changed: this is a change below each of its ancestors.
    void note(Zxid zxid, std::string_view path);
    /// No node below `path` has changed after the returned zxid.
    [[nodiscard]] Zxid below(std::string_view path) const;

private:
    static constexpr std::size_t kEntries = 1 << 16;

    /// A path is hashed word by word, so the hash of an ancestor is one step off the way to that of its descendant.
    using Hash = std::uint64_t;
    [[nodiscard]] static Hash add(Hash hash, std::uint64_t word) {
        return (hash ^ hash >> 32 ^ word) * 0x9e3779b97f4a7c15;
    }
    [[nodiscard]] static std::size_t index_of(Hash hash) { return add(hash, 0) >> 48; }
    static_assert(kEntries == std::size_t{1} << (64 - 48));

    Zxid since_;
    std::vector<Zxid> entries_;
};

class EventReplayBuffer {
public:
    /// The state is that of `zxid`. With `bytes_max` 0 nothing is kept.
    EventReplayBuffer(std::size_t bytes_max, Zxid zxid)
        : bytes_max_(bytes_max), complete_after_(zxid), last_changes_(zxid) {}

    /// The transaction at `zxid`, or a slice of it, was applied and has these triggers.
    void add(Zxid zxid, const std::vector<Trigger>& triggers, const AclTable& acls);
    /// Transactions up to `zxid` were applied without their exact events.
    void skip_to(Zxid zxid);

    [[nodiscard]] bool enabled() const { return bytes_max_ != 0; }
    /// Every event after this zxid is here.
    [[nodiscard]] Zxid complete_after() const { return complete_after_; }
    [[nodiscard]] std::size_t bytes() const { return bytes_; }
    /// These go further back than the events.
    [[nodiscard]] const LastChanges& last_changes() const { return last_changes_; }

    struct Past {
        Zxid zxid;
        wire::EventType type{};
        std::string_view path;
        const wire::AclList* acl = nullptr;  // decides who may see the event; nullptr: everyone may
    };
    /// Calls visit(const Past&) for the events after `seen` whose paths begin with `prefix`, in their order. Returns
    /// how many events it has looked at.
    template <class Visit>
    std::size_t for_each_after(Zxid seen, std::string_view prefix, Visit&& visit) const {
        std::size_t looked_at = 0;
        for (const auto& block : blocks_) {
            if (block.last <= seen) continue;
            looked_at += block.events.size();
            for (std::size_t i = 0; i < block.events.size(); ++i) {
                const auto& event = block.events[i];
                if (event.zxid <= seen || !std::string_view(block.paths).substr(event.path_begin()).starts_with(prefix))
                    continue;
                if (const auto past = block.at(i); past.path.size() >= prefix.size()) visit(past);
            }
        }
        return looked_at;
    }

private:
    static constexpr std::uint32_t kTypes = 8;
    static_assert(static_cast<std::uint32_t>(wire::EventType::kNodeChildrenChanged) < kTypes);
    struct Event {
        Zxid zxid;
        AclId acl = AclId::kOpen;
        std::uint32_t packed = 0;  // path_begin() * kTypes + type(). A write to a bit field would read the word first

        [[nodiscard]] wire::EventType type() const { return static_cast<wire::EventType>(packed % kTypes); }
        /// In Block::paths. The path ends where the next one begins.
        [[nodiscard]] std::size_t path_begin() const { return packed / kTypes; }
    };
    static_assert(sizeof(Event) == 16);

    /// Events of successive transactions.
    struct Block {
        Zxid last;
        std::vector<Event> events;
        std::string paths;
        std::map<AclId, SharedAcl> acls;  // the node may be gone, and its list with it
        std::size_t bytes = 0;

        [[nodiscard]] Past at(std::size_t index) const;
    };

    void begin_block();
    void add_acl(Block& block, AclId id, const AclTable& acls);

    std::size_t bytes_max_;
    Zxid complete_after_;
    std::deque<Block> blocks_;
    std::size_t bytes_ = 0;  // of all blocks
    LastChanges last_changes_;
};

}  // namespace zabd::znode
