// An HTTP/1.1 server, with or without TLS. It passes every request to one handler and sends the handler's response.
//
// Threads   Everything, including the handler's coroutines, runs on the one thread of the io_context, so no locks are
//           needed.
// Order     A connection serves its requests one by one. It is kept only if the whole request was read and valid, so
//           that no byte of a body is ever taken for the next request.
// Bounds    Options limits the size of head and body (431, 413). A request that is not complete in time, or a client
//           that does not accept data in time, is disconnected. At the limit of connections, a new one replaces the one
//           that has been without a request for longest. If there is none, it gets 503.
// Errors    An exception of the handler is answered with 500 and reported to Options::on_failure. If the client
//           disconnects, the handler's coroutine ends at its next write.
//
// - Ambiguous requests are refused with 400: no Host header or two, both Content-Length and Transfer-Encoding, a %
//   without two hexadecimal digits, a NUL in the path.
// - The handler is called after the head, and reads the body if it accepts the request.
#pragma once

#include "base/result.hpp"
#include "net/http/capacity.hpp"
#include "net/http/memory.hpp"
#include "net/listening_sockets.hpp"
#include "net/tls/endpoint.hpp"

#include <boost/asio/awaitable.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace boost::asio {
class io_context;
}

namespace zabd::http {

/// A larger body counts as a file upload, which has only an idle timeout and no deadline.
inline constexpr std::size_t kPlainBodyBytesMax = 2 << 20;

/// The client has disconnected or timed out, or its chunks are malformed or too large. The server responds if it can.
struct BrokenBody {};

struct Response;

/// What a handler can do with its request's connection, until the response is sent.
class Exchange {
public:
    using Clock = std::chrono::steady_clock;

    /// See Request::read_more().
    virtual boost::asio::awaitable<bool> read_more(std::string& into, std::uint64_t bytes_max) = 0;
    /// Whether the client has closed its side of the connection by now. Call it only after reading the body.
    [[nodiscard]] virtual bool hung_up() = 0;
    /// The server pauses or stops, so the handler must not wait any longer.
    [[nodiscard]] virtual bool must_answer() const = 0;
    /// Returns at the deadline, after wake(), and when one of the two above becomes true. May return earlier.
    virtual boost::asio::awaitable<void> wait_until(Clock::time_point deadline) = 0;
    /// Ends the present wait, or else the next one.
    virtual void wake() = 0;

    /// For what the handler remembers of a connection. As long as that exists, it may use the next two.
    [[nodiscard]] virtual std::shared_ptr<void>& attachment() = 0;
    /// Whether the whole response to the last request has been sent.
    [[nodiscard]] virtual bool has_responded() const = 0;
    /// Closes the connection at once, unless it has responded and another request has begun. Nothing more of the
    /// handler's response is sent, and it sees a hang-up. If possible, the client gets `refusal`: as the response, or
    /// as the data of the last event, "end", of an event stream. Another stream lacks its last chunk.
    virtual void interrupt(const Response& refusal) = 0;

protected:
    ~Exchange() = default;
};

struct Request {
    std::string method;                                          // "GET"
    std::string path;                                            // percent-decoded; begins with /, contains no NUL
    std::multimap<std::string, std::string, std::less<>> query;  // percent-decoded
    std::map<std::string, std::string, std::less<>> headers;  // names in lower case; repeated ones are joined by commas
    std::string body;                                         // complete only after read_body()
    std::string remote_address;  // IP address of the socket; behind a trusted proxy, dispatch() sets the caller's
    bool tls = false;
    std::vector<std::string> certificate{};  // mTLS: spellings of the verified client's subject, if any
    const tls::Stream* secured = nullptr;    // if `tls`; valid until the handler first waits
    Exchange* exchange = nullptr;
    Capacity* capacity = nullptr;  // of its port

    std::uint64_t body_bytes = 0;           // as Content-Length says
    bool chunked = false;                   // then body_bytes is 0
    std::uint64_t body_bytes_max = 0;       // a handler may lower it before it reads
    std::shared_ptr<Reservation> memory{};  // until the answer is sent

    /// Appends the next bytes of the body, perhaps none. False: there are no more. Throws BrokenBody.
    boost::asio::awaitable<bool> read_more(std::string& into) const {
        return exchange->read_more(into, body_bytes_max);
    }
    /// Reads the rest of `body`, reserving memory for `copies` copies as it grows. Throws BrokenBody or NoMemory.
    boost::asio::awaitable<void> read_body(std::size_t copies = 1);
    /// The first parameter of that name; nullopt: there is none.
    [[nodiscard]] std::optional<std::string> parameter(std::string_view name) const;
    /// The header's value; empty if there is none.
    [[nodiscard]] std::string_view header(std::string_view lower_case_name) const;
};

/// Writes the body of a response piece by piece.
class Stream {
public:
    virtual ~Stream() = default;
    /// Sends the bytes as one chunk and returns when the socket has accepted them. Throws system_error if the client is
    /// gone, or accepts nothing for Options::write_timeout.
    virtual boost::asio::awaitable<void> write(std::string_view bytes) = 0;
};

struct Response {
    unsigned status = 200;
    std::string content_type = "application/json";
    std::string body;
    std::vector<std::pair<std::string, std::string>> headers;  // besides Content-Type, Content-Length, Connection, Date
    /// If set, it writes the body in chunks, and `body` is ignored.
    std::function<boost::asio::awaitable<void>(Stream&)> stream;

    /// Empty if there is none. The name must be spelled as in `headers`.
    [[nodiscard]] std::string_view header(std::string_view name) const;
};

using Handler = std::function<boost::asio::awaitable<Response>(Request)>;

struct Options {
    std::size_t head_bytes_max = 8 << 10;
    std::size_t body_bytes_max = kPlainBodyBytesMax;
    /// Returns the memory budget of all requests, given the bytes in use. Called for each new request.
    std::function<std::size_t(std::size_t)> memory_bytes_max = [](std::size_t) { return MemoryPool{}.bytes_max; };
    std::shared_ptr<Capacity> capacity = std::make_shared<Capacity>(Capacity::Share{});
    std::chrono::milliseconds idle_timeout{120'000};  // between two requests. 0: none
    /// Limits the idle time after a bare first request (Parser::is_bare). Scripts that write to a socket read until it
    /// closes, while a client that reuses the connection shows that by its second request.
    std::chrono::milliseconds bare_idle_timeout{500};
    /// Applies separately to the TLS handshake, the head, a wait for memory, and the body.
    std::chrono::milliseconds request_timeout{10'000};
    std::chrono::milliseconds write_timeout{30'000};  // how long a write may make no progress
    std::optional<tls::EndpointOptions> tls;
    bool plain_too = false;  // also accept plaintext on the TLS port
    /// Called with the text of an exception that a handler threw. May be empty; must not throw.
    std::function<void(std::string_view)> on_failure;
};

class Server {
public:
    /// `io` must outlive the server and run on one thread.
    Server(boost::asio::io_context& io, Options options, Handler handler);
    ~Server();

    /// Binds and listens; `port` 0 selects a free port.
    /// An error names the cause, and the address or (ErrorKind::kBadConfig) the certificate or key file.
    Result<void> listen(const std::string& address, std::uint16_t port);
    /// Instead of listen(): takes what another process has released, and is paused.
    Result<void> inherit(net::HandedPort port);
    [[nodiscard]] std::uint16_t port() const;
    /// The IP addresses that its sockets are bound to.
    [[nodiscard]] const std::vector<std::string>& addresses() const;
    /// Null without TLS.
    [[nodiscard]] const tls::Endpoint* tls() const;

    /// For a hot restart. New connections and requests wait in the kernel, and waiting handlers must answer. A TLS
    /// connection cannot be handed over, so it is still served, and closed after its next response.
    void pause();
    /// While paused: closes TLS connections that have fallen silent. True: no request is in flight or can begin.
    [[nodiscard]] bool drain();
    void resume();
    /// Stops listening and closes all connections. If the server was paused, returns its port and the idle connections.
    net::HandedPort stop();

private:
    struct Impl;
    std::unique_ptr<Impl> impl_;
};

}  // namespace zabd::http
