#include "admin/http/transport.hpp"

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <array>

namespace zabd::admin::http {
namespace {

namespace asio = boost::asio;
constexpr auto kAsValue = asio::as_tuple(asio::use_awaitable);
constexpr std::size_t kDrainedBytesMax = 16 << 20;

}  // namespace

asio::awaitable<std::size_t> Transport::read_some(std::span<char> buffer) {
    for (;;) {
        if (!socket_.stream().more()) co_await socket_.tcp().async_wait(asio::socket_base::wait_read, kAsValue);
        if (!socket_.tcp().is_open()) co_return 0;
        boost::system::error_code error;
        const auto size = socket_.stream().read_some(buffer, error);
        if (error != asio::error::would_block) co_return size;
    }
}

/// Waits before each write, so that other connections get their turn.
asio::awaitable<bool> Transport::write(std::string_view bytes) {
    while (!bytes.empty()) {
        co_await socket_.tcp().async_wait(asio::socket_base::wait_write, kAsValue);
        if (!socket_.tcp().is_open()) co_return false;
        boost::system::error_code error;
        bytes.remove_prefix(socket_.stream().write_some(bytes, error));
        if (error && error != asio::error::would_block) co_return false;
    }
    co_return true;
}

bool Transport::peer_has_closed() {
    if (peer_closed_ || !socket_.tcp().is_open()) return peer_closed_;
    std::array<char, 1024> discarded{};
    boost::system::error_code error;
    socket_.stream().read_some(discarded, error);
    peer_closed_ = error && error != asio::error::would_block;
    return peer_closed_;
}

asio::awaitable<void> Transport::finish() {
    if (!socket_.tcp().is_open()) co_return;
    (void)socket_.stream().finish_sending();
    std::array<char, 16 << 10> discarded{};
    for (std::size_t drained = 0; drained < kDrainedBytesMax;) {
        const auto size = co_await read_some(discarded);
        if (size == 0) co_return;
        drained += size;
    }
}

}  // namespace zabd::admin::http
