#include "recipes/attempts.hpp"

#include "client/as_value.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/error.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/system/system_error.hpp>

#include <algorithm>
#include <exception>
#include <memory>
#include <utility>

namespace zabd::recipes {

namespace asio = boost::asio;
using boost::system::error_code;
using client::Errc;
using client::Millis;

namespace {

constexpr Millis kRetryPauseMax{1'000};  // short, because other clients may wait for the result

struct ShieldedWork {
    asio::steady_timer timer;  // expires with the work's end
    bool finished = false;
    std::exception_ptr failure{};
};

asio::awaitable<void> await_end(std::shared_ptr<ShieldedWork> shielded) {
    co_await shielded->timer.async_wait(client::kAsValue);
    if (!shielded->finished) throw boost::system::system_error(asio::error::operation_aborted);
    if (shielded->failure) std::rethrow_exception(shielded->failure);
}

}  // namespace

asio::awaitable<error_code> outcome_of(asio::awaitable<void> work) {
    try {
        co_await std::move(work);
    } catch (const boost::system::system_error& failure) {
        co_return failure.code();
    }
    co_return error_code{};
}

asio::awaitable<void> retry(std::function<asio::awaitable<error_code>()> attempt) {
    Backoff backoff(kRetryPauseMax);
    for (;;) {
        const auto error = co_await attempt();
        if (!is_retryable(error)) co_return;
        co_await pause_for(backoff.next());
    }
}

asio::awaitable<void> retry_in_session(std::string path, std::function<asio::awaitable<error_code>()> attempt) {
    return retry([path = std::move(path), attempt = std::move(attempt)]() -> asio::awaitable<error_code> {
        const auto error = co_await attempt();
        if (error == Errc::kNoAuth) throw client::failure_at("remove " + path, error);
        co_return error == Errc::kSessionExpired ? error_code{} : error;
    });
}

void run_reported(const client::Handle& client, const asio::any_io_executor& executor, asio::awaitable<void> work) {
    asio::co_spawn(executor, std::move(work), [client](const std::exception_ptr& thrown) {
        try {
            if (thrown) std::rethrow_exception(thrown);
        } catch (const boost::system::system_error& failure) {
            client.report({failure.code(), failure.what()});
        }
    });
}

asio::awaitable<void> run_shielded(const asio::any_io_executor& executor, asio::awaitable<void> work) {
    auto shielded = std::make_shared<ShieldedWork>(asio::steady_timer(executor, asio::steady_timer::time_point::max()));
    asio::co_spawn(executor, std::move(work), [shielded](const std::exception_ptr& failure) {
        shielded->finished = true;
        shielded->failure = failure;
        shielded->timer.expires_after(Millis{0});
    });
    return await_end(std::move(shielded));
}

bool is_retryable(const error_code& error) { return client::is_retryable(error); }

asio::awaitable<void> pause_for(Millis time) {
    asio::steady_timer timer(co_await asio::this_coro::executor, time);
    co_await timer.async_wait(asio::use_awaitable);
}

Millis Backoff::next() {
    std::uniform_int_distribution<Millis::rep> pause(1, limit_.count());
    limit_ = std::min(2 * limit_, limit_max_);
    std::random_device random;  // only here: it is slow to open, and most work needs no retry
    return Millis{pause(random)};
}

}  // namespace zabd::recipes
