// What the commands that write a subtree share.
#pragma once

#include "ops/subtree/counters.hpp"
#include "ops/subtree/tenant_places.hpp"
#include "ops/subtree/tree.hpp"
#include "programs/zabctl/command_failure.hpp"
#include "programs/zabctl/context.hpp"
#include "recipes/subtree/batches.hpp"

#include <CLI/CLI.hpp>

namespace zabd::zabctl {

/// `batch`: the most nodes in one transaction.
[[nodiscard]] ops::subtree::Bounds bounds_of(const Context& context, std::size_t batch = SIZE_MAX);
[[nodiscard]] ops::subtree::Tree tree_of(Context& context, client::Client& client, std::size_t batch = SIZE_MAX);

boost::asio::awaitable<ops::subtree::TenantPlaces> tenant_places_of(Context& context);

void counter_options(CLI::App& app, ops::subtree::CounterOptions& options);
void leave_open_option(CLI::App& app, bool& leaves_open);

[[nodiscard]] recipes::subtree::Supervision shown_in(Progress& progress);

[[nodiscard]] Failure failure_of(const ops::subtree::Failure& stopped, std::string_view verb);

/// Awaits a function of ops/subtree, and throws its error as a Failure. `verb` completes "nothing was".
template <class T>
boost::asio::awaitable<T> reported_as(const char* verb, boost::asio::awaitable<T> operation) {
    try {
        co_return co_await std::move(operation);
    } catch (const ops::subtree::Failure& stopped) {
        throw failure_of(stopped, verb);
    }
}

}  // namespace zabd::zabctl
