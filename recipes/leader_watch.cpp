#include "recipes/leader_watch.hpp"

#include "recipes/grant.hpp"
#include "recipes/lock_algorithm.hpp"
#include "recipes/paths.hpp"
#include "recipes/recheck.hpp"

namespace zabd::recipes {

namespace asio = boost::asio;
using client::Errc;

asio::awaitable<std::optional<Leader>> LeaderWatch::next() {
    auto watch = client_.make_watch();
    for (;;) {
        boost::system::error_code error;
        try {
            auto leader = co_await read(watch);
            const auto now = leader.value_or(Leader());
            if (!last_ || last_->token != now.token ||
                (last_->identifier != now.identifier && now.identifier != kRevocation)) {
                last_ = now;
                co_return leader;
            }
            co_await wait_for_recheck(client_, watch);
            continue;
        } catch (const boost::system::system_error& failure) {
            error = failure.code();
        }
        if (error == Errc::kNoNode) continue;  // deleted between two reads
        const bool renewed = co_await retry_in_new_session(client_, error);
        if (!renewed) fail(error, path_);
    }
}

/// Watches only the leader's node if there is one, so that a new candidate wakes nobody.
asio::awaitable<std::optional<Leader>> LeaderWatch::read(client::Watch& watch) {
    const client::ReadOptions watched{.watch = &watch};
    co_await client_.sync(path_);
    auto queue = co_await read_contenders(client_, path_);
    if (queue.empty()) {
        const auto exists = co_await client_.exists(path_, watched);
        if (!exists) co_return std::nullopt;
        auto children = co_await client_.children(path_, watched);
        queue = co_await in_queue_order(client_, path_, std::move(children.names));
        if (queue.empty()) co_return std::nullopt;
    }
    auto node = co_await client_.get(child_of(path_, queue.front().name), watched);
    co_return Leader{std::move(node.data), node.stat.czxid};
}

}  // namespace zabd::recipes
