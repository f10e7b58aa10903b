// One HTTP connection: reads a request, sends the handler's response and closes.
#pragma once

#include "net/http/http.hpp"
#include "net/http/parser.hpp"
#include "net/stream_socket.hpp"

#include <boost/asio/awaitable.hpp>
#include <boost/asio/steady_timer.hpp>

#include <array>
#include <chrono>
#include <cstddef>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <string_view>

namespace zabd::admin::http {

/// Reads and writes the bytes of a connection, with or without TLS.
class Transport {
public:
    /// Takes ownership of the descriptor.
    Transport(boost::asio::io_context& io, const net::Accepted& accepted) : socket_(io, accepted) {}

    /// The number of bytes; 0: the connection has ended.
    boost::asio::awaitable<std::size_t> read_some(std::span<char> buffer);
    /// True if all bytes were written.
    boost::asio::awaitable<bool> write(std::string_view bytes);
    /// Ends the outgoing stream, and discards up to 16 MiB of input until the client closes the connection. Closing a
    /// socket with unread input causes a reset, and the client could lose the response.
    boost::asio::awaitable<void> finish();
    /// Discards some input, without blocking. False if the server closed the connection first.
    [[nodiscard]] bool peer_has_closed();
    /// Running operations end with an error. May be called repeatedly.
    void close() { socket_.close(); }
    /// Null: plain HTTP.
    [[nodiscard]] const tls::Stream* tls() const { return socket_.stream().tls(); }

private:
    net::StreamSocket socket_;
    bool peer_closed_ = false;
};

class Connection;

/// Shared by all connections of a server.
struct Shared {
    Options options;
    Handler handler;
    std::set<Connection*> connections{};
    std::shared_ptr<MemoryPool> memory = std::make_shared<MemoryPool>(MemoryPool{.wait_max = options.request_timeout});
};

class Connection final : public Stream, public std::enable_shared_from_this<Connection> {
public:
    Connection(boost::asio::io_context& io, std::shared_ptr<Shared> shared, const net::Accepted& accepted);
    ~Connection() override;
    Connection(const Connection&) = delete;
    Connection& operator=(const Connection&) = delete;

    /// Serves the connection until it is closed. `refused`: the limit on connections is reached, so the only answer is
    /// 503.
    boost::asio::awaitable<void> run(bool refused);
    void close() { transport_.close(); }

private:
    boost::asio::awaitable<bool> read_head();
    boost::asio::awaitable<bool> read_more(std::string& body, std::uint64_t bytes_max);
    [[nodiscard]] Request take_request();
    boost::asio::awaitable<bool> answer();
    boost::asio::awaitable<void> send(const Response& response);
    boost::asio::awaitable<void> send_refusal(unsigned status, std::string_view why);
    boost::asio::awaitable<void> send_stream(const Response& response);
    boost::asio::awaitable<bool> send_bytes(std::string_view bytes);
    boost::asio::awaitable<void> write(std::string_view bytes) override;
    void expire_after(std::chrono::milliseconds timeout);
    void report_failure(std::string_view why) const;

    std::shared_ptr<Shared> shared_;
    Transport transport_;
    boost::asio::steady_timer deadline_;
    Parser parser_;
    std::string remote_address_;
    bool body_begun_ = false;
};

/// The status line and headers including the empty line, without a body. `length` nullopt: the body is chunked, or ends
/// with the connection.
[[nodiscard]] std::string http_head(const Response& response, std::optional<std::size_t> length, bool chunked);
/// False if a header name or value contains characters that could end its line and add another header.
[[nodiscard]] bool valid_http_headers(const Response& response);

}  // namespace zabd::admin::http
