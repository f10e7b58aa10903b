// What the proposals in flight add to the usage of quotas. Without it, a multi or a pipeline of writes would pass a quota.
//
// Order     Changes come in the order of their zxids. The oldest leave when they are applied, the newest when they are
//           undone.
#pragma once

#include "base/ids.hpp"
#include "base/ring.hpp"
#include "znode/quota.hpp"

#include <cstddef>
#include <map>
#include <string>
#include <string_view>

namespace zabd::znode {

class PendingUsage {
public:
    /// `quota` is the path of a quota, or the name of a tenant.
    void add(Zxid zxid, std::string_view quota, QuotaDelta delta) {
        auto sum = sums_.find(quota);
        if (sum == sums_.end()) sum = sums_.emplace(quota, Sum{}).first;
        sum->second.delta += delta;
        ++sum->second.changes;
        changes_.push_back({zxid, sum, delta});
    }
    /// Takes back the changes of the newest transaction, if it has this zxid.
    void undo(Zxid zxid) {
        while (!changes_.empty() && changes_.back().zxid == zxid) subtract(changes_.pop_back());
    }
    /// The tree has the changes up to this zxid now.
    void applied(Zxid zxid) {
        while (!changes_.empty() && changes_.front().zxid <= zxid) subtract(changes_.pop_front());
    }
    [[nodiscard]] QuotaDelta of(std::string_view quota) const {
        const auto sum = sums_.find(quota);
        return sum == sums_.end() ? QuotaDelta{} : sum->second.delta;
    }

private:
    struct Sum {
        QuotaDelta delta;
        std::size_t changes = 0;
    };
    using Sums = std::map<std::string, Sum, std::less<>>;
    struct Change {
        Zxid zxid;
        Sums::iterator sum;
        QuotaDelta delta;
    };

    void subtract(const Change& change) {
        change.sum->second.delta += -change.delta;
        if (--change.sum->second.changes == 0) sums_.erase(change.sum);
    }

    Sums sums_;
    Ring<Change> changes_;
};

}  // namespace zabd::znode
