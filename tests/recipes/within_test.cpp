#include "recipes/within.hpp"

#include "tests/recipes/support.hpp"

#include <boost/asio/steady_timer.hpp>

#include <stdexcept>

namespace zabd::recipes::tests {

namespace {

asio::awaitable<void> sleep(client::Millis time) {
    asio::steady_timer timer(co_await asio::this_coro::executor, time);
    co_await timer.async_wait(asio::use_awaitable);
}

asio::awaitable<void> fail_at_once() {
    throw std::runtime_error("enough");
    co_return;
}

}  // namespace

TEST_CASE("a limit tells whether work without a result has ended", "[within]") {
    run([&]() -> asio::awaitable<void> {
        const bool in_time = co_await within(kOutOfReach, sleep(client::Millis(1)));
        CHECK(in_time);
        const bool too_late = co_await within(client::Millis(1), sleep(kOutOfReach));
        CHECK_FALSE(too_late);
        bool thrown = false;
        try {
            co_await within(kOutOfReach, fail_at_once());
        } catch (const std::runtime_error&) {
            thrown = true;
        }
        CHECK(thrown);
    });
}

}  // namespace zabd::recipes::tests
