// Sends several requests of one kind before it waits for their replies.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/deferred.hpp>
#include <boost/asio/experimental/parallel_group.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/system/error_code.hpp>

#include <cstddef>
#include <utility>
#include <vector>

namespace zabd::recipes {

inline constexpr std::size_t kReadsInFlight = 256;

template <class Result>
struct Replies {
    std::vector<boost::system::error_code> errors;
    std::vector<Result> results;
};

/// `request(i)` makes a call with asio::deferred, for each i below `count`, which is at least one.
template <class Result, class Request>
boost::asio::awaitable<Replies<Result>> in_flight(std::size_t count, const Request& request) {
    namespace asio = boost::asio;
    std::vector<decltype(request(count))> calls;
    calls.reserve(count);
    for (std::size_t i = 0; i < count; ++i) calls.push_back(request(i));
    auto group = asio::experimental::make_parallel_group(std::move(calls));
    auto [order, errors, results] = co_await group.async_wait(asio::experimental::wait_for_all(), asio::use_awaitable);
    co_return Replies<Result>{std::move(errors), std::move(results)};
}

}  // namespace zabd::recipes
