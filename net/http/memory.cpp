#include "net/http/memory.hpp"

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

void Reservation::resize(std::size_t bytes) {
    pool_->bytes_reserved -= std::exchange(reserved_, bytes);
    pool_->bytes_reserved += bytes;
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
    constexpr std::chrono::milliseconds kRetryInterval{10};
    const auto deadline = std::chrono::steady_clock::now() + pool_->wait_max;
    boost::asio::steady_timer pause(co_await boost::asio::this_coro::executor);
    while (!try_reserve(bytes) && could_fit(bytes) && std::chrono::steady_clock::now() < deadline) {
        resize(used_);
        pause.expires_after(kRetryInterval);
        co_await pause.async_wait(boost::asio::use_awaitable);
    }
    reserve_now(bytes);
}

}  // namespace zabd::http
