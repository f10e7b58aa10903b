// Queries to the core from coroutines on the admin thread.
#pragma once

#include "server/feed/queries.hpp"

#include <boost/asio/awaitable.hpp>

#include <functional>
#include <optional>
#include <type_traits>
#include <utility>

namespace zabd::admin {

/// Resumes a waiting coroutine on its own executor. It owns that coroutine, so the coroutine's variables may be used
/// until it is called or destroyed.
using Resume = std::move_only_function<void()>;
using BeginQuery = std::move_only_function<void(server::CommandContext&, Resume)>;

/// Runs `begin` on the core thread, and waits until its Resume is called, then or later.
boost::asio::awaitable<void> begin_on_core(server::Queries& queries, BeginQuery begin);
/// Runs `query` on the core thread, and waits until it has returned.
boost::asio::awaitable<void> run_on_core(server::Queries& queries, server::Queries::Query query);

/// Returns the result of `query(context)`. A query that only reads takes a QueryContext.
///     const auto status = co_await ask(queries, [](QueryContext& context) { return context.core().inspect().status();
///     });
template <class Query, class Answer = std::invoke_result_t<Query&, server::CommandContext&>>
boost::asio::awaitable<Answer> ask(server::Queries& queries, Query query) {
    std::optional<Answer> answer;
    auto asking = run_on_core(queries, [&](server::CommandContext& context) { answer.emplace(query(context)); });
    co_await std::move(asking);
    co_return *std::move(answer);
}

/// The core's status and the runtime's metrics, read in one query so that they are consistent.
struct ServerReading {
    core::Status status;
    server::ServerStats stats;
};

boost::asio::awaitable<ServerReading> state_of(server::Queries& queries);

}  // namespace zabd::admin
