#include "recipes/config_watch.hpp"

#include "recipes/recheck.hpp"

namespace zabd::recipes {

namespace asio = boost::asio;
using client::Errc;
using client::NodeData;

asio::awaitable<std::optional<NodeData>> ConfigWatch::next() {
    for (;;) {
        if (!armed_) {
            auto node = co_await read();
            armed_ = true;
            const auto identity = node ? Identity(node->stat.mzxid, node->stat.mtime) : Identity();
            if (last_returned_ != identity) {
                last_returned_ = identity;
                co_return node;
            }
        }
        co_await wait_for_recheck(client_, watch_);
        armed_ = false;
    }
}

asio::awaitable<std::optional<NodeData>> ConfigWatch::read() {
    for (;;) {
        auto [missing, node] = co_await client_.get(path_, {.watch = &watch_, .linearizable = true}, as_value);
        if (!missing) co_return std::move(node);
        if (co_await retry_in_new_session(client_, missing)) continue;
        if (missing != Errc::kNoNode) throw_if(missing, path_);
        const auto [error, appeared] = co_await client_.exists(path_, {.watch = &watch_}, as_value);
        if (co_await retry_in_new_session(client_, error)) continue;
        throw_if(error, path_);
        if (!appeared) co_return std::nullopt;
    }
}

}  // namespace zabd::recipes
