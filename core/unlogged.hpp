// What a learner has applied before it was durable in its own log.
//
// Rule      The log is written ahead: nothing on disk, and nothing that other members remember of this one, may show a
//           transaction that a power cut can take from the log (hazard Z-14).
// Bound     zab delivers early only what its window holds.
#pragma once

#include "base/ids.hpp"
#include "base/ring.hpp"
#include "core/outputs.hpp"
#include "zab/events.hpp"

#include <deque>
#include <optional>
#include <utility>

namespace zabd::core {

class Unlogged {
public:
    /// The transaction at `zxid` is not durable, and is about to change the state `before`.
    void add(Zxid zxid, zab::DigestSample before) { transactions_.push_back({zxid, before}); }
    /// release() passes them to the checkpoint, in order.
    void hold(StateImages images) { images_.push_back(std::move(images)); }

    void release(Zxid durable, Outputs& out) {
        while (!transactions_.empty() && transactions_.front().zxid <= durable) transactions_.pop_front();
        for (; !images_.empty() && images_.front().zxid <= durable; images_.pop_front())
            out.items.emplace_back(PutCheckpoint{std::move(images_.front())});
    }

    [[nodiscard]] bool empty() const { return transactions_.empty() && images_.empty(); }
    /// nullopt: the present state is durable.
    [[nodiscard]] std::optional<zab::DigestSample> last_durable_state() const {
        return transactions_.empty() ? std::nullopt : std::optional(transactions_.front().before);
    }

private:
    struct Transaction {
        Zxid zxid;
        zab::DigestSample before;
    };
    Ring<Transaction> transactions_;
    std::deque<StateImages> images_;
};

}  // namespace zabd::core
