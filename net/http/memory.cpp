#include "net/http/memory.hpp"

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <utility>

namespace zabd::http {

NoMemory::NoMemory(bool is_transient)
    : std::runtime_error(is_transient ? "other requests have used up the memory budget for HTTP: try again later"
                                      : "this needs more memory than the server has for HTTP: ask for less, use "
                                        "zabctl, or raise the server's memory limit"),
      transient(is_transient) {}

void MemoryPool::serve_waiting() {
    while (!waiting.empty() && waiting.begin()->second()) waiting.erase(waiting.begin());
}

void MemoryPool::set_limit(std::size_t bytes) {
    if (std::exchange(bytes_max, bytes) < bytes) serve_waiting();
}

void Reservation::resize(std::size_t bytes) {
    const auto before = std::exchange(reserved_, bytes);
    pool_->bytes_reserved = pool_->bytes_reserved - before + bytes;
    if (bytes < before) pool_->serve_waiting();
}

void Reservation::set_used(std::size_t bytes) {
    pool_->bytes_used -= std::exchange(used_, bytes);
    pool_->bytes_used += bytes;
}

bool Reservation::try_reserve(std::size_t bytes) {
    const auto wanted = used_ + bytes;
    if (wanted <= reserved_) return true;
    const auto bound = wanted <= kSmallBytes ? pool_->bytes_max : bytes_max();
    if (wanted > kTinyBytes && pool_->bytes_reserved - reserved_ + wanted > bound) return false;
    resize(wanted);
    return true;
}

void Reservation::reserve_now(std::size_t bytes) {
    if (!try_reserve(bytes)) throw NoMemory(could_fit(bytes));
}

boost::asio::awaitable<void> Reservation::reserve(std::size_t bytes) {
    if (try_reserve(bytes)) co_return;
    if (!could_fit(bytes)) throw NoMemory(false);
    resize(used_);
    boost::asio::steady_timer limit(co_await boost::asio::this_coro::executor, pool_->wait_max);
    bool served = false;
    const auto left_to_small = used_ + bytes <= kSmallBytes ? 0 : pool_->bytes_max - bytes_max();
    auto place = pool_->waiting.emplace(bytes + left_to_small, [&] {
        served = try_reserve(bytes);
        if (served) limit.cancel();
        return served;
    });
    {
        const std::shared_ptr<void> leave(nullptr, [&](void*) {
            if (!served) pool_->waiting.erase(place);
        });
        co_await limit.async_wait(boost::asio::as_tuple(boost::asio::use_awaitable));
    }
    reserve_now(bytes);
}

}  // namespace zabd::http
