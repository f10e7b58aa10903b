#include "net/http/connection.hpp"

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/error.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/beast/http/status.hpp>
#include <boost/system/system_error.hpp>

#include <algorithm>
#include <array>
#include <ctime>
#include <exception>
#include <iterator>
#include <utility>

namespace zabd::admin::http {
namespace {

namespace asio = boost::asio;
using std::chrono::milliseconds;

constexpr auto kAsValue = asio::as_tuple(asio::use_awaitable);
constexpr std::size_t kDrainedBytesMax = 16 << 20;

/// Day and month names are English in every locale.
std::string http_date() {
    static constexpr const char* kDays[] = {"Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"};
    static constexpr const char* kMonths[] = {"Jan", "Feb", "Mar", "Apr", "May", "Jun",
                                              "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"};
    const auto now = std::time(nullptr);
    std::tm utc{};
    ::gmtime_r(&now, &utc);
    std::array<char, 32> rest{};
    const auto two = [](int value) { return (value < 10 ? "0" : "") + std::to_string(value); };
    std::strftime(rest.data(), rest.size(), "%Y %H:%M:%S GMT", &utc);
    return std::string(kDays[utc.tm_wday]) + ", " + two(utc.tm_mday) + " " + kMonths[utc.tm_mon] + " " + rest.data();
}

bool is_header_value(std::string_view value) {
    return std::ranges::none_of(value, [](unsigned char c) { return (c < ' ' && c != '\t') || c == 0x7f; });
}

bool is_header_name(std::string_view name) {
    return !name.empty() &&
           std::ranges::none_of(name, [](unsigned char c) { return c <= ' ' || c >= 0x7f || c == ':'; });
}

constexpr std::size_t kHttpReadBytes = 16 << 10;
constexpr std::size_t kPieceBytes = 64 << 10;  // bytes per write; write_timeout applies to each
constexpr milliseconds kFinishTimeout{2000};   // for the client to close the connection
constexpr milliseconds kNoTimeout{0};
constexpr std::string_view kNoException = "a handler threw an object that is not a std::exception";

std::string chunk_size(std::size_t bytes) {
    static constexpr char kDigits[] = "0123456789abcdef";
    std::string size;
    for (; bytes != 0; bytes >>= 4) size.insert(size.begin(), kDigits[bytes & 0xf]);
    return size + "\r\n";
}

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

bool valid_http_headers(const Response& response) {
    return is_header_value(response.content_type) && std::ranges::all_of(response.headers, [](const auto& header) {
               return is_header_name(header.first) && is_header_value(header.second);
           });
}

std::string http_head(const Response& response, std::optional<std::size_t> length, bool chunked) {
    std::string head = "HTTP/1.1 " + std::to_string(response.status) + " ";
    head.append(boost::beast::http::obsolete_reason(boost::beast::http::int_to_status(response.status)));
    head.append("\r\nDate: ").append(http_date());
    head += "\r\nConnection: close\r\n";
    if (!response.content_type.empty()) head += "Content-Type: " + response.content_type + "\r\n";
    if (length) head += "Content-Length: " + std::to_string(*length) + "\r\n";
    if (chunked) head += "Transfer-Encoding: chunked\r\n";
    for (const auto& [name, value] : response.headers) head.append(name).append(": ").append(value).append("\r\n");
    return head + "\r\n";
}

asio::awaitable<void> Request::read_body(std::size_t copies) {
    body.reserve(body_bytes);
    for (bool more = chunked || body.size() < body_bytes; more;) {
        more = co_await read_more(body);
        memory->reserve_now(copies * body.size());
    }
    body.shrink_to_fit();
}

Connection::Connection(asio::io_context& io, std::shared_ptr<Shared> shared, const net::Accepted& accepted)
    : shared_(std::move(shared)),
      transport_(io, accepted),
      deadline_(io),
      parser_({.head_bytes_max = shared_->options.head_bytes_max, .body_bytes_max = shared_->options.body_bytes_max}),
      remote_address_(accepted.address) {
    shared_->connections.insert(this);
}

Connection::~Connection() { shared_->connections.erase(this); }

asio::awaitable<void> Connection::run(bool refused) {
    expire_after(shared_->options.request_timeout);
    if (refused) {
        co_await send_refusal(503, "too many connections");
    } else {
        bool complete = co_await read_head();  // named: g++ 12 miscompiles it as the condition
        if (complete) complete = co_await answer();
        if (!complete && parser_.state() == Parser::State::kRefused)
            co_await send_refusal(parser_.refusal().status, parser_.refusal().why);
    }
    expire_after(kFinishTimeout);
    co_await transport_.finish();
    expire_after(kNoTimeout);
    transport_.close();
}

/// False: the connection broke, or the parser has refused the request.
asio::awaitable<bool> Connection::read_head() {
    std::array<char, kHttpReadBytes> buffer{};
    while (parser_.state() == Parser::State::kHead) {
        const auto size = co_await transport_.read_some(buffer);
        if (size == 0) co_return false;
        parser_.feed({buffer.data(), size});
    }
    co_return parser_.state() != Parser::State::kRefused;
}

asio::awaitable<bool> Connection::read_more(std::string& body, std::uint64_t bytes_max) {
    if (parser_.state() == Parser::State::kComplete) co_return false;
    const bool first = !std::exchange(body_begun_, true);
    if (first && parser_.continue_wanted()) co_await send_bytes("HTTP/1.1 100 Continue\r\n\r\n");
    const auto is_file = [this] { return parser_.known_body_bytes() > kPlainBodyBytesMax; };
    if (first || is_file()) expire_after(shared_->options.request_timeout);
    std::array<char, kHttpReadBytes> buffer{};
    const auto size = co_await transport_.read_some(buffer);
    const auto state = parser_.feed_body({buffer.data(), size}, body, bytes_max);
    if (size == 0 || state == Parser::State::kRefused) throw BrokenBody{};
    if (state == Parser::State::kComplete || is_file()) expire_after(kNoTimeout);
    co_return true;
}

Request Connection::take_request() {
    auto request = parser_.take_request();
    request.remote_address = remote_address_;
    request.tls = transport_.tls() != nullptr;
    if (request.tls) request.certificate = transport_.tls()->peer_subject();
    request.hung_up = [weak = weak_from_this()] {
        const auto self = weak.lock();
        return self && self->transport_.peer_has_closed();
    };
    request.body_source = [this](std::string& body, std::uint64_t bytes_max) { return read_more(body, bytes_max); };
    shared_->memory->bytes_max = shared_->options.memory_bytes_max(shared_->memory->bytes_used);
    request.memory = std::make_shared<Reservation>(shared_->memory);
    return request;
}

/// False: the body is broken, and nothing was sent.
asio::awaitable<bool> Connection::answer() {
    expire_after(kNoTimeout);
    auto request = take_request();
    const auto memory = request.memory;
    Response response;
    try {
        response = co_await shared_->handler(std::move(request));
    } catch (const BrokenBody&) {
        co_return false;
    } catch (const std::exception& exception) {
        report_failure(exception.what());
        response = {};
        response.status = 0;
    } catch (...) {
        report_failure(kNoException);
        response = {};
        response.status = 0;
    }
    if (response.status != 0 && !valid_http_headers(response)) {
        report_failure("the response has a header with characters that are not allowed in headers");
        response.status = 0;
    }
    if (response.status == 0) {
        co_await send_refusal(500, "internal error; the cause is in the server's log");
    } else if (response.stream) {
        co_await send_stream(response);
    } else {
        co_await send(response);
    }
    co_return true;
}

asio::awaitable<void> Connection::send(const Response& response) {
    const auto head = http_head(response, response.body.size(), false);
    if (!co_await send_bytes(head) || parser_.is_head()) co_return;
    co_await send_bytes(response.body);
}

/// `why` is written into JSON without escaping.
asio::awaitable<void> Connection::send_refusal(unsigned status, std::string_view why) {
    Response response;
    response.status = status;
    response.body = R"({"error":{"code":"Refused","message":")" + std::string(why) + "\"}}\n";
    response.headers = {{"Cache-Control", "no-store"}, {"X-Content-Type-Options", "nosniff"}};
    co_await send(response);
}

asio::awaitable<void> Connection::send_stream(const Response& response) {
    const auto head = http_head(response, std::nullopt, parser_.accepts_chunks());
    if (!co_await send_bytes(head) || parser_.is_head()) co_return;
    bool complete = false;
    try {
        co_await response.stream(*this);
        complete = true;
    } catch (const boost::system::system_error& error) {
        const bool gone = error.code() == asio::error::operation_aborted || error.code() == asio::error::broken_pipe;
        if (!gone) report_failure(error.what());
    } catch (const std::exception& exception) {
        report_failure(exception.what());
    } catch (...) {
        report_failure(kNoException);
    }
    // If the last chunk is missing, the client knows that the response is incomplete.
    if (complete && parser_.accepts_chunks()) co_await send_bytes("0\r\n\r\n");
    if (!complete) transport_.close();
}

asio::awaitable<void> Connection::write(std::string_view bytes) {
    if (bytes.empty()) co_return;  // a chunk of size 0 would end the body
    expire_after(shared_->options.write_timeout);
    const auto size = parser_.accepts_chunks() ? chunk_size(bytes.size()) : std::string{};
    const std::string_view end = parser_.accepts_chunks() ? "\r\n" : "";
    bool taken = co_await send_bytes(size);
    if (taken) taken = co_await send_bytes(bytes);
    if (taken) taken = co_await send_bytes(end);
    expire_after(kNoTimeout);
    if (!taken) throw boost::system::system_error(asio::error::broken_pipe);
}

/// True if all bytes were written.
asio::awaitable<bool> Connection::send_bytes(std::string_view bytes) {
    while (!bytes.empty()) {
        const auto piece = bytes.substr(0, kPieceBytes);
        bytes.remove_prefix(piece.size());
        expire_after(shared_->options.write_timeout);
        const bool written = co_await transport_.write(piece);
        if (!written) co_return false;
    }
    co_return true;
}

void Connection::expire_after(milliseconds timeout) {
    if (timeout == kNoTimeout) {
        deadline_.cancel();
        return;
    }
    deadline_.expires_after(timeout);
    deadline_.async_wait([weak = weak_from_this()](const boost::system::error_code& error) {
        const auto self = weak.lock();
        if (!error && self) self->transport_.close();
    });
}

void Connection::report_failure(std::string_view why) const {
    if (shared_->options.on_failure) shared_->options.on_failure(why);
}

}  // namespace zabd::admin::http
