// The ephemerals that proposals in flight create or delete, by session. A part of the overlay (overlay.hpp).
//
// Order     changes come in the order of their zxids. The oldest leave when they are applied, the newest when they are
//           undone.
// Cost      O(1) for each change. A session's changes are chained, so a question about one session looks at no other's.
#pragma once

#include "base/assert.hpp"
#include "base/ids.hpp"
#include "base/ring.hpp"
#include "znode/ephemerals.hpp"

#include <boost/unordered/unordered_flat_map.hpp>

#include <cstdint>
#include <utility>

namespace zabd::znode {

class PendingEphemerals {
public:
    struct Change {
        Zxid zxid;
        SessionId session{};
        EphemeralUsage usage;  // negative for a deletion
        Slot entry = kNoSlot;  // the node's in the overlay
    };

    void add(const Change& change) {
        ZABD_ASSERT(links_.empty() || links_.back().change.zxid <= change.zxid);
        auto& chain = chains_[change.session];
        chain.usage += change.usage;
        links_.push_back({change, std::exchange(chain.newest, oldest_ + links_.size())});
    }
    /// Takes back the changes of the newest transaction, if it has this zxid.
    void undo(Zxid zxid) {
        while (!links_.empty() && links_.back().change.zxid == zxid) {
            const auto link = links_.pop_back();
            const auto chain = subtract(link.change);
            chain->second.newest = link.previous;
            if (link.previous < oldest_) drop(chain);
        }
    }
    /// The tree has the changes up to this zxid now.
    void applied(Zxid zxid) {
        for (; !links_.empty() && links_.front().change.zxid <= zxid; ++oldest_)
            if (const auto chain = subtract(links_.pop_front().change); chain->second.newest == oldest_) drop(chain);
    }

    /// What the session's changes add to its usage in the tree.
    [[nodiscard]] EphemeralUsage usage_of(SessionId session) const { return chain_of(session).usage; }
    /// Calls visit(const Change&) for the session's changes, newest first.
    void for_each_of(SessionId session, auto visit) const {
        for (auto number = chain_of(session).newest; number >= oldest_; number = links_[number - oldest_].previous)
            visit(links_[number - oldest_].change);
    }

private:
    /// Changes are numbered from 1. A number below oldest_ ends a chain.
    struct Link {
        Change change;
        std::uint64_t previous = 0;  // of the same session
    };
    struct Chain {
        EphemeralUsage usage;
        std::uint64_t newest = 0;
    };
    using Chains = boost::unordered_flat_map<SessionId, Chain>;

    [[nodiscard]] Chain chain_of(SessionId session) const {
        const auto found = chains_.find(session);
        return found == chains_.end() ? Chain{} : found->second;
    }
    Chains::iterator subtract(const Change& change) {
        const auto chain = chains_.find(change.session);
        ZABD_ASSERT(chain != chains_.end());
        chain->second.usage += -change.usage;
        return chain;
    }
    void drop(Chains::iterator chain) {
        ZABD_ASSERT(chain->second.usage == EphemeralUsage{});
        chains_.erase(chain);
    }

    Ring<Link> links_;
    std::uint64_t oldest_ = 1;  // the number of the first link
    Chains chains_;             // only sessions that have a link
};

}  // namespace zabd::znode
