// Records when an ephemeral sequential node became the oldest child of its parent: for a lock, when it was granted.
// The tree cannot answer that, because it does not keep the time of a deletion.
//
// The times are the leader's, from the transactions that this server applies. So what happened before this server's
// checkpoint, or before a leader's snapshot, is not known.
//
// Bounds    One entry for each parent whose first child has had to wait. At kParentsMax all are forgotten.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "wire/txns.hpp"
#include "znode/apply.hpp"

#include <boost/unordered/unordered_flat_map.hpp>

#include <cstddef>
#include <optional>
#include <vector>

namespace zabd::znode {

class FirstInLine {
public:
    static constexpr std::size_t kParentsMax = 100'000;

    /// The state is that of `zxid`.
    explicit FirstInLine(Zxid zxid) : known_after_(zxid) {}

    /// A transaction, or a slice of it, has changed `tree` and has these triggers.
    void applied(const wire::TxnHeader& header, const std::vector<Trigger>& triggers, const Tree& tree);
    /// Transactions up to `zxid` have passed unseen.
    void skip_to(Zxid zxid);

    /// nullopt: the node is not the first, or the time is not known.
    [[nodiscard]] std::optional<WallTime> since(const Node& node, const Tree& tree) const;

private:
    struct First {
        NodeId node{};
        WallTime since{};
    };
    boost::unordered_flat_map<NodeId, First> firsts_;  // by parent
    Zxid known_after_;                                 // a later node without an entry has never waited
};

}  // namespace zabd::znode
