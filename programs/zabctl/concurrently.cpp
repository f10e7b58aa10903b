#include "programs/zabctl/concurrently.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/deferred.hpp>
#include <boost/asio/experimental/parallel_group.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <exception>

namespace zabd::zabctl {

namespace asio = boost::asio;

asio::awaitable<void> all(std::vector<asio::awaitable<void>> operations) {
    if (operations.empty()) co_return;
    const auto executor = co_await asio::this_coro::executor;
    std::vector<decltype(asio::co_spawn(executor, asio::awaitable<void>(), asio::deferred))> deferred;
    deferred.reserve(operations.size());
    for (auto& operation : operations)
        deferred.push_back(asio::co_spawn(executor, std::move(operation), asio::deferred));
    auto group = asio::experimental::make_parallel_group(std::move(deferred));
    const auto [order, failures] = co_await group.async_wait(asio::experimental::wait_for_all(), asio::use_awaitable);
    for (const auto& failure : failures) {
        if (failure) std::rethrow_exception(failure);
    }
}

asio::awaitable<void> both(asio::awaitable<void> first, asio::awaitable<void> second) {
    std::vector<asio::awaitable<void>> operations;
    operations.push_back(std::move(first));
    operations.push_back(std::move(second));
    return all(std::move(operations));
}

}  // namespace zabd::zabctl
