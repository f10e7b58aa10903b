// Queries to the core from coroutines on the admin thread.
#pragma once

#include "server/process.hpp"
#include "server/queries.hpp"

#include <boost/asio/any_completion_handler.hpp>
#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/async_result.hpp>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <type_traits>
#include <utility>

namespace zabd::admin {

/// Runs `begin(context, done)` on the core thread, and returns what `done` is called with, then or later. The coroutine
/// continues on its own executor.
template <class Answer, class Begin>
boost::asio::awaitable<Answer> ask_and_wait(server::Queries& queries, Begin begin) {
    namespace asio = boost::asio;
    auto executor = co_await asio::this_coro::executor;
    auto initiation = [&queries, &begin, &executor](auto handler) {
        auto done = [handler = std::move(handler), work = asio::make_work_guard(executor)](Answer answer) mutable {
            asio::post(work.get_executor(), [handler = std::move(handler), answer = std::move(answer)]() mutable {
                std::move(handler)(std::move(answer));
            });
        };
        queries.ask([begin = std::move(begin), done = std::move(done)](server::QueryContext& context) mutable {
            begin(context, std::move(done));
        });
    };
    co_return co_await asio::async_initiate<const asio::use_awaitable_t<>, void(Answer)>(std::move(initiation),
                                                                                         asio::use_awaitable);
}

/// Returns the result of `query(context)`.
///     const auto status = co_await ask(queries, [](QueryContext& context) { return context.core().inspect().status(); });
template <class Query, class Answer = std::invoke_result_t<Query&, server::QueryContext&>>
boost::asio::awaitable<Answer> ask(server::Queries& queries, Query query) {
    return ask_and_wait<Answer>(queries, [query = std::move(query)](server::QueryContext& context, auto done) mutable {
        done(query(context));
    });
}

/// The core's status and the runtime's metrics, read in one query so that they are consistent.
struct ServerReading {
    core::Status status;
    server::ServerStats stats;
};

inline boost::asio::awaitable<ServerReading> state_of(server::Queries& queries) {
    auto query = [](server::QueryContext& context) {
        return ServerReading{context.core().inspect().status(), context.stats()};
    };
    auto state = co_await ask(queries, std::move(query));
    server::count_descriptors(state.stats);
    co_return state;
}

}  // namespace zabd::admin
