#include "recipes/leader_selector.hpp"

#include "recipes/attempts.hpp"
#include "recipes/waiting.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/deferred.hpp>
#include <boost/asio/error.hpp>
#include <boost/asio/experimental/parallel_group.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/system/system_error.hpp>

#include <exception>
#include <utility>

namespace zabd::recipes {

namespace asio = boost::asio;
using boost::system::system_error;
using client::Errc;

namespace {

/// Whether a callback's exception only says that its turn is over. `stopped`: the selector has cancelled it.
bool ends_only_turn(const std::exception_ptr& failure, bool stopped) {
    try {
        std::rethrow_exception(failure);
    } catch (const system_error& error) {
        return error.code() == LockErrc::kFenced || (stopped && error.code() == asio::error::operation_aborted);
    } catch (...) {
        return false;
    }
}

/// Calls the callback only when the turn runs, which a cancelled run() prevents, so that on_stopped follows every call.
asio::awaitable<void> run_callback(const LeaderCallbacks& callbacks, const Grant& grant, bool& started) {
    // Yield first: the parallel group forwards no cancellation until it has started all its operations.
    co_await asio::post(co_await asio::this_coro::executor, asio::use_awaitable);
    started = true;
    co_await callbacks.on_started(grant);
}

}  // namespace

LeaderSelector::LeaderSelector(const client::Handle& client, std::string path, LeaderCallbacks callbacks,
                               LockOptions options)
    : client_(client), lock_(client, std::move(path), std::move(options)), callbacks_(std::move(callbacks)) {}

asio::awaitable<void> LeaderSelector::run() {
    Backoff backoff;
    for (;;) {
        try {
            co_await run_once();
            backoff.reset();
            continue;
        } catch (const system_error& failure) {
            if (!is_retryable(failure.code())) throw;
        }
        co_await pause_for(backoff.next());
        const auto [error] = co_await client_.connected({}, as_value);
        if (error && error != Errc::kOperationTimeout) fail(error);
    }
}

asio::awaitable<void> LeaderSelector::run_once() {
    auto grant = co_await lock_.acquire();
    const auto executor = co_await asio::this_coro::executor;
    bool started = false;
    auto turn = asio::experimental::make_parallel_group(
        asio::co_spawn(executor, run_callback(callbacks_, grant, started), asio::deferred),
        asio::co_spawn(executor, until_stopped(grant), asio::deferred));
    const auto [order, failure, unwatched] =
        co_await std::move(turn).async_wait(asio::experimental::wait_for_one(), asio::use_awaitable);
    if (started && callbacks_.on_stopped) callbacks_.on_stopped();
    const bool stopped = order[0] == 1;
    if (failure && !ends_only_turn(failure, stopped)) std::rethrow_exception(failure);
    co_await grant.release();
}

asio::awaitable<void> LeaderSelector::until_stopped(const Grant& grant) const {
    auto state = grant.state();
    while (state == GrantState::kHeld || (state == GrantState::kUncertain && !callbacks_.stop_when_uncertain)) {
        state = co_await grant.changed(state);
    }
}

}  // namespace zabd::recipes
