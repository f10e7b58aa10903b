#include "server/feed/queries.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>

#include <chrono>
#include <utility>

namespace zabd::server {

void QueryQueue::ask(Query query) {
    {
        const std::lock_guard lock(mutex_);
        if (closed_) return;
        waiting_.push_back(std::move(query));
        if (std::exchange(posted_, true)) return;
    }
    boost::asio::post(io_, [this] { run_some(); });
}

/// With a handler for each query, thousands of them could run before the event loop next looks at its sockets.
void QueryQueue::run_some() {
    constexpr std::chrono::microseconds kTurnMax{200};
    const auto until = std::chrono::steady_clock::now() + kTurnMax;
    while (may_run_() && !io_.stopped()) {
        auto query = take_next();
        if (!query) return;
        run_(query);
        if (std::chrono::steady_clock::now() >= until) break;
    }
    boost::asio::post(io_, [this] { run_some(); });
}

Queries::Query QueryQueue::take_next() {
    const std::lock_guard lock(mutex_);
    posted_ = !waiting_.empty();
    if (waiting_.empty()) return {};
    auto query = std::move(waiting_.front());
    waiting_.pop_front();
    return query;
}

void QueryQueue::close() {
    std::deque<Query> dropped;  // destroyed without the lock, as a query may hold anything
    const std::lock_guard lock(mutex_);
    closed_ = true;
    dropped.swap(waiting_);
}

}  // namespace zabd::server
