// Transactions that zab has delivered and the pipeline has not applied yet, because its step had no work left.
//
// Role      zab says that we may serve right after it has delivered what was committed before. That news waits here
//           until those transactions are applied.
// Bound     what zab delivers in one step. It is told to deliver no more while anything waits here.
#pragma once

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "base/ring.hpp"
#include "zab/events.hpp"
#include "znode/apply.hpp"

#include <cstddef>
#include <optional>
#include <utility>

namespace zabd::core {

class Unapplied {
public:
    struct Committed {
        Zxid zxid;
        Bytes txn;
        znode::ApplyMode fit{};  // as it was at the delivery
    };

    void push(Committed committed) { queue_.push_back(std::move(committed)); }
    void pop() {
        queue_.pop_front();
        if (role_) --before_role_;
    }
    [[nodiscard]] bool empty() const { return queue_.empty(); }
    [[nodiscard]] const Ring<Committed>& queue() const { return queue_; }

    /// Requires that transactions wait.
    void defer(zab::RoleChanged serving) { role_ = std::move(serving), before_role_ = queue_.size(); }
    /// The role has ended before it was served.
    void drop_role() { role_.reset(); }
    /// Call it after each pop().
    [[nodiscard]] std::optional<zab::RoleChanged> take_role_if_due() {
        return role_ && before_role_ == 0 ? std::exchange(role_, std::nullopt) : std::nullopt;
    }

private:
    Ring<Committed> queue_;
    std::optional<zab::RoleChanged> role_;
    std::size_t before_role_ = 0;
};

}  // namespace zabd::core
