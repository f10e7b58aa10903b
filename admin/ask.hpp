// Queries to the core from coroutines on the admin thread.
#pragma once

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

/// Runs `query(context)` on the io thread and returns its result; the coroutine continues on its own executor.
///     const auto status = co_await ask(queries, [](QueryContext& context) { return context.core().status(); });
template <class Query, class Answer = std::invoke_result_t<Query&, server::QueryContext&>>
boost::asio::awaitable<Answer> ask(server::Queries& queries, Query query) {
    namespace asio = boost::asio;
    auto executor = co_await asio::this_coro::executor;
    auto initiation = [&queries, &query, &executor](auto handler) {
        queries.ask([query = std::move(query), executor, handler = std::move(handler),
                     work = asio::make_work_guard(executor)](server::QueryContext& context) mutable {
            asio::post(executor, [handler = std::move(handler), answer = query(context)]() mutable {
                std::move(handler)(std::move(answer));
            });
        });
    };
    co_return co_await asio::async_initiate<const asio::use_awaitable_t<>, void(Answer)>(std::move(initiation),
                                                                                         asio::use_awaitable);
}

}  // namespace zabd::admin
