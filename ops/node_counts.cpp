#include "ops/node_counts.hpp"

#include <algorithm>

namespace zabd::ops {
namespace {

bool has_count(const std::optional<SrvrAnswer>& answer) {
    return answer && answer->in_quorum() && answer->zxid && answer->nodes;
}

/// Until the first transaction of its epoch, a ZooKeeper leader reports the start of that epoch.
bool at_same_transaction(Zxid one, Zxid other) { return one == other || std::max(one, other).counter() == 0; }

}  // namespace

void NodeCounts::add(std::span<const std::optional<SrvrAnswer>> round) {
    undecided_ = false;
    for (std::size_t i = 0; i < round.size(); ++i) {
        for (std::size_t j = i + 1; j < round.size(); ++j) {
            auto& pair = pairs_[{i, j}];
            if (pair.decided || !has_count(round[i]) || !has_count(round[j])) continue;
            const auto &one = *round[i], &other = *round[j];
            if (!one.is_zookeeper() && !other.is_zookeeper()) continue;
            if (at_same_transaction(*one.zxid, *other.zxid)) {
                const auto seen = one.nodes < other.nodes ? Difference{i, j, *other.nodes - *one.nodes}
                                                          : Difference{j, i, *one.nodes - *other.nodes};
                const bool proven = ++pair.witnesses[seen] == kWitnesses;
                if (proven) differences_.push_back(seen);
                pair.decided = proven || seen.nodes == 0;
            }
            undecided_ = undecided_ || !pair.decided;
        }
    }
}

}  // namespace zabd::ops
