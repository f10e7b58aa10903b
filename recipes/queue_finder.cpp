#include "recipes/queue_finder.hpp"

#include "recipes/attempts.hpp"
#include "recipes/paths.hpp"
#include "recipes/read_together.hpp"

namespace zabd::recipes {

namespace asio = boost::asio;
using client::Errc;

asio::awaitable<client::Watch> EntryFinder::watch_queue(std::size_t capacity, Deadline deadline) {
    auto watch = client_.make_watch(capacity);
    std::vector paths{layout_.path};
    if (layout_.has_claims()) paths.push_back(layout_.lock_path);
    while (!paths.empty()) {
        const auto [error] = co_await client_.arm(watch, paths.back(), /*recursive=*/true, {}, as_value);
        if (co_await retry_in_new_session(client_, error, deadline)) continue;
        throw_if(error, paths.back());
        paths.pop_back();
    }
    co_return watch;
}

asio::awaitable<client::Children> EntryFinder::list_below(std::string path, Deadline deadline) {
    for (;;) {
        auto [error, children] = co_await client_.children(path, as_value);
        if (!error) co_return std::move(children);
        if (error == Errc::kNoNode) {
            const auto refusal = co_await outcome_of(client_.ensure_path(path, with_acl(layout_.acl)));
            if (refusal == Errc::kNoAuth) co_return client::Children();
            throw_if(refusal, path);
        } else if (!co_await retry_in_new_session(client_, error, deadline)) {
            fail(error, path);
        }
    }
}

asio::awaitable<std::vector<client::MultiReadResult>> EntryFinder::read(client::MultiRead reads, Deadline deadline) {
    return read_at_one_moment(client_, std::move(reads), layout_.path, deadline);
}

}  // namespace zabd::recipes
