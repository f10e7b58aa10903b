#include "recipes/sequence_reset.hpp"

#include "client/composed.hpp"
#include "recipes/attempts.hpp"
#include "recipes/paths.hpp"

namespace zabd::recipes {

using client::Errc;

boost::asio::awaitable<bool> SequenceReset::after_refusal(Deadline deadline) {
    for (;;) {
        const auto [error, children] = co_await client_.children(parent_, as_value);
        if (error == Errc::kNoNode) co_return true;
        throw_if(error, parent_);
        // A parent that was not seen before the refusal may be the replacement, which another client has made.
        if (std::exchange(czxid_seen_, children.stat.czxid) != children.stat.czxid) co_return true;
        if (children.names.empty()) break;
        const auto child = child_of(parent_, children.names.front());
        const auto stat = co_await client_.exists(child);
        if (!stat) continue;
        if (stat->ephemeral_owner == 0)
            fail(Errc::kBadArguments, parent_ + ": its sequence counter is exhausted until it has no children");
        const bool changed = co_await await_deletion(client_, child, deadline, next_);
        if (!changed) co_return false;
    }
    const auto error = co_await outcome_of(client::recreate_node(client_, parent_));
    if (error != Errc::kConnectionLoss) throw_if(error, parent_ + ": cannot reset its exhausted sequence counter");
    co_return true;
}

}  // namespace zabd::recipes
