#include "server/queries.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>

namespace zabd::server {

void QueryQueue::ask(Query query) {
    {
        const std::lock_guard lock(mutex_);
        if (closed_) return;
        waiting_.push_back(std::move(query));
    }
    boost::asio::post(io_, [this] { run_next(); });
}

void QueryQueue::run_next() {
    if (!may_run_()) return boost::asio::post(io_, [this] { run_next(); });
    Query query;
    {
        const std::lock_guard lock(mutex_);
        if (waiting_.empty()) return;
        query = std::move(waiting_.front());
        waiting_.pop_front();
    }
    run_(query);
}

void QueryQueue::close() {
    std::deque<Query> dropped;  // destroyed without the lock, as a query may hold anything
    const std::lock_guard lock(mutex_);
    closed_ = true;
    dropped.swap(waiting_);
}

}  // namespace zabd::server
