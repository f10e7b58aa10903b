#include "recipes/barrier.hpp"

#include "recipes/paths.hpp"
#include "recipes/waiting.hpp"

namespace zabd::recipes {

namespace asio = boost::asio;
using client::Errc;

asio::awaitable<bool> Barrier::set() {
    for (;;) {
        const auto [error, created] = co_await client_.create(path_, {}, with_acl(acl_), as_value);
        if (error == Errc::kNodeExists) co_return false;
        if (error != Errc::kNoNode) {
            throw_if(error, path_);
            co_return true;
        }
        co_await ensure_parent(client_, path_, acl_);
    }
}

asio::awaitable<bool> Barrier::remove() {
    const auto [error] = co_await client_.remove(path_, {}, as_value);
    if (error == Errc::kNoNode) co_return false;
    throw_if(error, path_);
    co_return true;
}

asio::awaitable<void> Barrier::wait() { co_await wait_until(kNever); }

asio::awaitable<bool> Barrier::wait_for(client::Millis timeout) {
    const auto deadline = deadline_in(timeout);
    return unless_unreachable(client_, deadline, wait_until(deadline));
}

asio::awaitable<bool> Barrier::wait_until(Deadline deadline) {
    auto watch = client_.make_watch();
    std::optional<Zxid> awaited;  // the czxid of the first node seen
    for (;;) {
        // get() rather than exists(), because get() sets no watch if there is no node.
        const client::ReadOptions options{.watch = &watch, .linearizable = true};
        const auto [error, node] = co_await client_.get(path_, options, as_value);
        if (error == Errc::kNoNode) co_return true;
        if (co_await retry_in_new_session(client_, error, deadline)) continue;
        throw_if(error, path_);
        if (!awaited) awaited = node.stat.czxid;
        if (*awaited != node.stat.czxid) co_return true;  // removed and set again
        const auto event = co_await next_stale(watch, deadline, next_until);
        if (!event) co_return false;
        if (event->type == client::EventType::kDeleted) co_return true;
    }
}

}  // namespace zabd::recipes
