#include "net/http/transport.hpp"

#include <boost/asio/error.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>

#include <memory>
#include <vector>

namespace zabd::http {

namespace asio = boost::asio;

asio::awaitable<bool> Transport::handshake(tls::Endpoint& endpoint, tls::HandshakeOptions options) {
    struct Pending {
        asio::steady_timer done;
        tls::Handshake result{};
    };
    const auto executor = socket_.tcp().get_executor();
    const auto pending = std::make_shared<Pending>(asio::steady_timer(executor, Clock::time_point::max()));
    endpoint.accept(socket_.tcp().native_handle(), std::move(options),
                    [executor, weak = std::weak_ptr(pending)](const tls::Handshake& result) {
                        asio::post(executor, [weak, result] {
                            const auto waiting = weak.lock();
                            if (!waiting) return;
                            waiting->result = result;
                            waiting->done.cancel();
                        });
                    });
    co_await pending->done.async_wait(kAsValue);
    socket_.stream().encrypt(pending->result.stream);
    co_return is_open() && (pending->result.stream || pending->result.plain);
}

asio::awaitable<void> Transport::readable() {
    if (socket_.stream().more()) {
        co_await asio::post(socket_.tcp().get_executor(), asio::use_awaitable);
    } else {
        co_await socket_.tcp().async_wait(asio::socket_base::wait_read, kAsValue);
    }
}

void Transport::on_readable(std::function<void()> action) {
    socket_.wait_readable([action = std::move(action)](const boost::system::error_code&) { action(); });
}

bool Transport::has_input() {
    boost::system::error_code ignored;
    return socket_.tcp().available(ignored) != 0;
}

std::optional<std::string_view> Transport::read_some() {
    thread_local std::vector<char> buffer(16 << 10);
    if (!is_open()) return std::nullopt;
    boost::system::error_code error;
    const auto size = socket_.stream().read_some(buffer, error);
    if (size == 0 && error != asio::error::would_block) return std::nullopt;
    return std::string_view(buffer.data(), size);
}

std::string_view Transport::write_some(std::string_view bytes) {
    constexpr std::size_t kPieceBytes = 64 << 10;
    if (!is_open()) return bytes;
    boost::system::error_code error;
    bytes.remove_prefix(socket_.stream().write_some(bytes.substr(0, kPieceBytes), error));
    if (error && error != asio::error::would_block) close();
    return bytes;
}

asio::awaitable<bool> Transport::write(std::string_view bytes, std::chrono::milliseconds stall_max) {
    for (std::size_t left = 0; !bytes.empty() && is_open(); bytes = write_some(bytes)) {
        if (std::exchange(left, bytes.size()) != bytes.size()) expire_after(stall_max);
        co_await socket_.tcp().async_wait(asio::socket_base::wait_write, kAsValue);
    }
    expire_after(kNoTimeout);
    co_return is_open();
}

void Transport::expire_after(std::chrono::milliseconds timeout) {
    deadline_ = timeout == kNoTimeout ? Clock::time_point::max() : Clock::now() + timeout;
    if (deadline_ < timer_due_) start_timer();
}

void Transport::start_timer() {
    timer_due_ = deadline_;
    if (deadline_ == Clock::time_point::max() || !is_open()) return;
    timer_.start(deadline_ - Clock::now(), [this] {
        if (Clock::now() < deadline_) return start_timer();
        // Without TLS's closure alert, a client that reads to the end sees an error.
        static_cast<void>(socket_.stream().finish_sending());
        close();
    });
}

asio::awaitable<void> Transport::linger() {
    constexpr std::chrono::seconds kSilenceMax{2};
    constexpr std::chrono::seconds kLingerMax{120};
    if (!is_open() || !socket_.stream().finish_sending()) co_return;
    for (const auto until = Clock::now() + kLingerMax; Clock::now() < until;) {
        expire_after(kSilenceMax);
        co_await readable();
        if (!read_some()) co_return;
    }
}

void Transport::close() {
    timer_.stop();
    socket_.close();
}

Descriptor Transport::release() {
    Descriptor released(socket_.tcp().release());
    close();
    return released;
}

}  // namespace zabd::http
