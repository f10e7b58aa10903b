// The bytes of one HTTP connection, with or without TLS, and the deadline at which it is closed.
//
// It owns no buffer, so an idle connection costs little.
#pragma once

#include "net/stream_socket.hpp"
#include "net/timer.hpp"
#include "net/tls/endpoint.hpp"

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <chrono>
#include <functional>
#include <optional>
#include <string_view>
#include <utility>

namespace zabd::http {

inline constexpr auto kAsValue = boost::asio::as_tuple(boost::asio::use_awaitable);
inline constexpr std::chrono::milliseconds kNoTimeout{0};

class Transport {
public:
    /// Takes ownership of the descriptor.
    Transport(boost::asio::io_context& io, const net::Accepted& accepted) : socket_(io, accepted), timer_(io) {}

    /// False: it has failed.
    boost::asio::awaitable<bool> handshake(tls::Endpoint& endpoint, tls::HandshakeOptions options);
    /// Null: plain HTTP.
    [[nodiscard]] const tls::Stream* tls() const { return socket_.stream().tls(); }

    /// These two return when read_some() has something to report, and may return earlier.
    boost::asio::awaitable<void> readable();
    void on_readable(std::function<void()> action);
    [[nodiscard]] bool has_input();
    /// Does not wait. The bytes, perhaps none, are valid until this thread reads from any connection again. nullopt: the
    /// connection has ended.
    [[nodiscard]] std::optional<std::string_view> read_some();

    /// Does not wait. Returns the bytes that are left, and closes the connection if it is broken.
    std::string_view write_some(std::string_view bytes);
    /// Lets other connections run first. False: the connection is closed, as after `stall_max` without progress.
    boost::asio::awaitable<bool> write(std::string_view bytes, std::chrono::milliseconds stall_max);

    /// Replaces the deadline.
    void expire_after(std::chrono::milliseconds timeout);
    /// Ends the outgoing stream, and discards input while it keeps coming. Closing a socket with unread input causes a
    /// reset, and many clients read the response only after they have sent the whole request.
    boost::asio::awaitable<void> linger();
    [[nodiscard]] bool is_open() { return socket_.tcp().is_open(); }
    /// Running operations end. May be called repeatedly.
    void close();
    /// Like close(), but the socket stays open. Only without TLS.
    [[nodiscard]] Descriptor release();

private:
    using Clock = std::chrono::steady_clock;
    void start_timer();

    net::StreamSocket socket_;
    Clock::time_point deadline_ = Clock::time_point::max();
    // The deadline moves with each request. The timer follows only when it fires, or would fire too late.
    net::Timer timer_;
    Clock::time_point timer_due_ = Clock::time_point::max();
};

}  // namespace zabd::http
