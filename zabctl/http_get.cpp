#include "zabctl/http_get.hpp"

#include "base/base64.hpp"
#include "base/host_port.hpp"
#include "client/as_value.hpp"
#include "client/security.hpp"
#include "zabctl/command_failure.hpp"

#include <boost/asio/connect.hpp>
#include <boost/asio/steady_timer.hpp>
#include <fmt/format.h>

#include <charconv>
#include <cstdlib>

namespace zabd::zabctl {
namespace {

namespace asio = boost::asio;
using client::kAsValue;

constexpr std::size_t kHttpPieceBytes = 256 << 10;

Failure http_failure(ExitCode code, const HttpEndpoint& endpoint, std::string_view why) {
    return {code,
            fmt::format("{}://{}: {}", endpoint.tls ? "https" : "http", text_of(endpoint.host), for_terminal(why))};
}

/// HTTP/1.0, so that the body comes without chunks, up to the end of the connection.
std::string request_for(const HttpEndpoint& endpoint, const std::string& target) {
    auto request = fmt::format("{} {} HTTP/1.0\r\nHost: {}\r\n", endpoint.method, target, text_of(endpoint.host));
    if (endpoint.method != "GET") request += "Content-Length: 0\r\nX-Zabd-Request: 1\r\n";
    if (const char* token = std::getenv(kTokenVariable)) {
        request += fmt::format("Authorization: Bearer {}\r\n", std::string_view(token, std::strcspn(token, "\r\n")));
    } else if (const char* user = std::getenv(kUserVariable)) {
        request += fmt::format("Authorization: Basic {}\r\n", base64_of(user));
    }
    return request + "\r\n";
}

class HttpConnection {
public:
    HttpConnection(const asio::any_io_executor& executor, const HttpEndpoint& endpoint)
        : endpoint_(endpoint), channel_(std::make_shared<client::Channel>(executor)), deadline_(executor) {}

    asio::awaitable<void> send(std::string request) {
        asio::ip::tcp::resolver resolver(deadline_.get_executor());
        const auto port = std::to_string(endpoint_.host.port);
        const auto [unknown, found] = co_await resolver.async_resolve(endpoint_.host.name, port, kAsValue);
        check(unknown);
        renew_deadline();
        auto [error, address] = co_await asio::async_connect(channel_->socket(), found, kAsValue);
        check(error);
        channel_->socket().non_blocking(true);
        if (endpoint_.tls) {
            const auto encrypted = co_await channel_->encrypt(*endpoint_.tls, endpoint_.host.name);
            if (!encrypted) throw http_failure(kCannotConnect, endpoint_, "TLS: " + encrypted.error().where);
        }
        channel_->write_some(request, error);  // a new connection has room for all that a server accepts
        check(error);
    }

    /// Valid until the next call. Empty at the end.
    asio::awaitable<std::string_view> receive() {
        for (;;) {
            renew_deadline();
            boost::system::error_code error;
            const auto count = channel_->read_some(buffer_, error);
            if (count != 0 || error == asio::error::eof) co_return std::string_view(buffer_.data(), count);
            if (error != asio::error::would_block) check(error);
            const auto [ended] = co_await channel_->socket().async_wait(asio::socket_base::wait_read, kAsValue);
            check(ended);
        }
    }

private:
    void renew_deadline() {
        deadline_.expires_after(endpoint_.timeout);
        deadline_.async_wait([channel = channel_](const boost::system::error_code& cancelled) {
            if (!cancelled) channel->close();
        });
    }

    void check(const boost::system::error_code& error) {
        if (!error) return;
        const bool aborted = error == asio::error::operation_aborted;
        if (aborted && channel_->socket().is_open()) throw boost::system::system_error(error);  // Ctrl-C
        auto why = aborted ? "no answer within --timeout" : channel_->explain(error);
        if (endpoint_.loopback_only && !is_loopback(endpoint_.host.name))
            why += "; it listens only for its own machine (admin.serverAddress)";
        throw http_failure(kCannotConnect, endpoint_, why + ". Set the server's HTTP endpoint with --http");
    }

    const HttpEndpoint& endpoint_;
    std::shared_ptr<client::Channel> channel_;
    asio::steady_timer deadline_;
    std::string buffer_ = std::string(kHttpPieceBytes, '\0');
};

/// 0: the head is incomplete, or is none of HTTP.
int status_in(const std::string& response) {
    constexpr std::size_t kStatusAt = std::string_view("HTTP/1.1 ").size();
    int status = 0;
    if (response.starts_with("HTTP/1.") && response.contains("\r\n\r\n"))
        std::from_chars(response.data() + kStatusAt, response.data() + response.size(), status);
    return status;
}

Failure refusal_of(const HttpEndpoint& endpoint, int status, const std::string& text) {
    const auto body = Json::parse(text, nullptr, false);
    const Json::json_pointer message("/error/message");
    const auto reason = body.contains(message) && body[message].is_string() ? body[message].get<std::string>()
                                                                            : fmt::format("status {}", status);
    if (status != 401 && status != 403) return http_failure(status == 400 ? kUsage : kFailed, endpoint, reason);
    return http_failure(kNotAllowed, endpoint,
                        fmt::format("needs a token: set the environment variable {} ({})", kTokenVariable, reason));
}

}  // namespace

std::string url_escaped(std::string_view text) {
    std::string url;
    for (const unsigned char letter : text)
        url += std::isalnum(letter) || letter == '/' ? std::string(1, static_cast<char>(letter))
                                                     : fmt::format("%{:02X}", letter);
    return url;
}

asio::awaitable<void> http_read(HttpEndpoint endpoint, std::string target,
                                std::function<void(std::string_view)> on_body) {
    const auto executor = co_await asio::this_coro::executor;
    HttpConnection connection(executor, endpoint);
    auto request = request_for(endpoint, target);
    co_await connection.send(std::move(request));

    std::string start;  // the head and what came with it; all of a refusal
    while (status_in(start) != 200 && start.size() < kHttpPieceBytes) {
        const auto piece = co_await connection.receive();
        if (piece.empty()) break;
        start += piece;
    }
    const auto status = status_in(start);
    if (status == 0)
        throw http_failure(kCannotConnect, endpoint, "no answer in HTTP. Set the server's HTTP endpoint with --http");
    start.erase(0, start.find("\r\n\r\n") + 4);
    if (status != 200) throw refusal_of(endpoint, status, start);
    std::string_view piece = start;
    do {
        on_body(piece);
        piece = co_await connection.receive();
    } while (!piece.empty());
}

asio::awaitable<Json> http_get(HttpEndpoint endpoint, std::string target) {
    std::string text;
    auto reading = http_read(endpoint, std::move(target), [&text](std::string_view piece) { text += piece; });
    co_await std::move(reading);
    auto body = Json::parse(text, nullptr, false);
    if (!body.is_object()) throw http_failure(kFailed, endpoint, "the answer is incomplete, or is none of zabd");
    co_return body;
}

}  // namespace zabd::zabctl
