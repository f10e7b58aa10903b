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
    const client::ReadOptions latest{.linearizable = true};
    auto place = co_await read_place(client_, path_, std::string(), latest);
    if (place.holder.empty()) {
        const auto exists = co_await client_.exists(path_, watched);
        if (!exists) co_return std::nullopt;
        auto children = co_await client_.children(path_, watched);
        const auto queue = co_await queue_of(client_, path_, std::move(children.names));
        place = queue.place_of({});
        if (place.holder.empty()) co_return std::nullopt;
    }
    auto node = co_await client_.get(child_of(path_, place.holder), watched);
    co_return Leader{std::move(node.data), node.stat.czxid};
}

}  // namespace zabd::recipes
