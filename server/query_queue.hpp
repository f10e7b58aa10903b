// The queries of other threads on their way to the core thread.
#pragma once

#include "server/queries.hpp"

#include <deque>
#include <functional>
#include <mutex>

namespace boost::asio {
class io_context;
}

namespace zabd::server {

class QueryQueue final : public Queries {
public:
    /// `run` is called on the thread of `io`, once for each query. While `may_run` is false, queries wait, and it is
    /// asked again in each turn.
    QueryQueue(boost::asio::io_context& io, std::function<bool()> may_run, std::function<void(Query&)> run)
        : io_(io), may_run_(std::move(may_run)), run_(std::move(run)) {}

    /// From any thread. After close() the query is dropped.
    void ask(Query query) override;
    /// Drops the queries that have not run.
    void close();

private:
    void run_next();

    boost::asio::io_context& io_;
    std::function<bool()> may_run_;
    std::function<void(Query&)> run_;
    std::mutex mutex_;
    bool closed_ = false;        // guarded by mutex_
    std::deque<Query> waiting_;  // guarded by mutex_
};

}  // namespace zabd::server
