// Runs several operations concurrently, so that they share round trips and the server's disk syncs.
//
// Order     operations start in the given order, so the first request of each is sent in that order.
// Errors    all() waits for all operations, then throws the first error in the given order. Cancelling all() cancels
//           every operation.
#pragma once

#include <boost/asio/awaitable.hpp>

#include <cstddef>
#include <utility>
#include <vector>

namespace zabd::zabctl {

/// Number of operations that commands keep in flight.
inline constexpr std::size_t kConcurrent = 256;

boost::asio::awaitable<void> all(std::vector<boost::asio::awaitable<void>> operations);
boost::asio::awaitable<void> both(boost::asio::awaitable<void> first, boost::asio::awaitable<void> second);

template <class T>
boost::asio::awaitable<void> store(boost::asio::awaitable<T> operation, T& result) {
    result = co_await std::move(operation);
}

/// Returns the results in the order of the operations.
template <class T>
boost::asio::awaitable<std::vector<T>> all(std::vector<boost::asio::awaitable<T>> operations) {
    std::vector<T> results(operations.size());
    std::vector<boost::asio::awaitable<void>> storing;
    storing.reserve(operations.size());
    for (std::size_t i = 0; i < operations.size(); ++i) storing.push_back(store(std::move(operations[i]), results[i]));
    co_await all(std::move(storing));
    co_return results;
}

}  // namespace zabd::zabctl
