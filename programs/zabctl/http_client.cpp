#include "programs/zabctl/http_client.hpp"

#include "base/base64.hpp"
#include "base/host_port.hpp"
#include "base/number.hpp"
#include "base/system/descriptor.hpp"
#include "base/text.hpp"
#include "client/as_value.hpp"
#include "client/background.hpp"
#include "client/four_letter_word.hpp"
#include "client/security.hpp"
#include "ops/local_token.hpp"
#include "programs/zabctl/command_failure.hpp"
#include "programs/zabctl/context.hpp"
#include "storage/layout.hpp"
#include "wire/auth_refusals.hpp"

#include <boost/asio/connect.hpp>
#include <boost/asio/error.hpp>
#include <boost/asio/ip/udp.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/basic_dynamic_body.hpp>
#include <boost/beast/http/empty_body.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/write.hpp>
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <climits>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <limits>
#include <optional>
#include <sstream>
#include <string>
#include <utility>

namespace zabd::zabctl {
namespace {

namespace asio = boost::asio;
namespace http = boost::beast::http;
using client::kAsValue;

constexpr std::size_t kHttpPieceBytes = 256 << 10;

Failure http_failure(ExitCode code, const HttpEndpoint& endpoint, std::string_view why) {
    return {code,
            fmt::format("{}://{}: {}", endpoint.tls ? "https" : "http", text_of(endpoint.host), for_terminal(why))};
}

struct TokenAnnouncement {
    std::string text;
    uid_t user = 0;  // of the process that has sent it
};

/// Blocks for at most the endpoint's timeout.
std::optional<TokenAnnouncement> announcement_at(const HttpEndpoint& endpoint, const std::string& bound_address) {
    using Local = boost::asio::local::stream_protocol;
    Local::iostream link;
    link.expires_after(endpoint.timeout);
    link.connect(Local::endpoint('\0' + ops::local_token_socket(bound_address, endpoint.host.port)));
    ucred peer{};
    socklen_t size = sizeof peer;
    if (!link || ::getsockopt(link.socket().native_handle(), SOL_SOCKET, SO_PEERCRED, &peer, &size) != 0)
        return std::nullopt;
    std::string text(std::size_t{2} * PATH_MAX, '\0');
    link.read(text.data(), std::ssize(text));
    text.resize(static_cast<std::size_t>(link.gcount()));
    return TokenAnnouncement{std::move(text), peer.uid};
}

/// That of the server at the other end of the connection, if it runs on this machine.
std::optional<TokenAnnouncement> announcement_for(const HttpEndpoint& endpoint, const asio::ip::address& own,
                                                  const asio::ip::address& server) {
    if (!server.is_loopback() && server != own) return std::nullopt;
    auto found = announcement_at(endpoint, server.to_string());
    if (!found && server.is_v4()) found = announcement_at(endpoint, "0.0.0.0");
    return found ? found : announcement_at(endpoint, "::");
}

/// The file's first token. Empty if the user who has named the file may not be entitled to it.
std::string token_in(const std::filesystem::path& file, uid_t named_by) {
    constexpr std::size_t kFileBytesMax = 2048;
    const auto is_trusted = [named_by](const struct stat& found) {
        return S_ISREG(found.st_mode) && (named_by == ::geteuid() || named_by == found.st_uid);
    };
    struct stat found{};
    if (::stat(file.c_str(), &found) != 0 || !is_trusted(found)) return {};
    const Descriptor opened(::open(file.c_str(), O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC));
    if (::fstat(opened.get(), &found) != 0 || !is_trusted(found)) return {};  // it may have been replaced meanwhile
    std::string text(kFileBytesMax, '\0');
    text.resize(static_cast<std::size_t>(std::max<ssize_t>(::read(opened.get(), text.data(), text.size()), 0)));
    std::string token;
    std::istringstream(text) >> token;
    return token;
}

/// The operator token that a server on this machine has announced (ops/local_token.hpp), or an empty string.
std::string local_token(const HttpEndpoint& endpoint, const TokenAnnouncement& announced, bool has_credentials) {
    std::string_view rest = announced.text;
    const bool configured = rest.starts_with(ops::kConfiguredServer);
    if (configured && has_credentials) return {};  // they may have identities for ACLs, or deliberately a lesser role
    if (configured) rest.remove_prefix(ops::kConfiguredServer.size());
    const auto port = take_number_before<std::uint16_t>(' ', rest);
    const auto secure_port = configured ? take_number_before<std::uint16_t>(' ', rest) : port;
    // If the named server is down or behind a tunnel, another one may have its HTTP port here.
    if (!port || (endpoint.client_port && endpoint.client_port != port && endpoint.client_port != secure_port))
        return {};
    return token_in(configured ? rest : storage::Layout(rest).file(storage::SideFile::kOperatorToken), announced.user);
}

/// The value of the header Authorization. Empty: there are no credentials.
std::string authorization_for(const HttpEndpoint& endpoint, const std::optional<TokenAnnouncement>& announced) {
    const auto& token = endpoint.token;
    const char* user = std::getenv(kUserVariable);
    const bool given = (token && !token->text.empty()) || user != nullptr;
    const bool may_be_local = announced && !(token && token->is_identity());
    if (const auto local = may_be_local ? local_token(endpoint, *announced, given) : ""; !local.empty())
        return "Bearer " + local;
    if (token) return "Bearer " + token->text;
    return user != nullptr ? "Basic " + base64_of(user) : "";
}

/// HTTP/1.0, so that the server closes the connection after its answer.
std::string request_for(const HttpEndpoint& endpoint, const std::string& authorization, const std::string& target) {
    http::request<http::empty_body> request(http::string_to_verb(endpoint.method), endpoint.prefix + target, 10);
    request.set(http::field::host, host_port_text(endpoint.host.name, endpoint.host.port));
    if (request.method() != http::verb::get) {
        request.content_length(endpoint.json_body.size());
        if (!endpoint.json_body.empty()) request.set(http::field::content_type, "application/json");
        request.set("X-Zabd-Request", "1");
    }
    if (endpoint.promises_receipt) request.set("X-Zabd-Receipt", "1");
    if (!authorization.empty()) request.set(http::field::authorization, authorization);
    std::ostringstream bytes;
    bytes << request.base() << endpoint.json_body;
    return std::move(bytes).str();
}

class HttpConnection {
public:
    HttpConnection(const asio::any_io_executor& executor, const HttpEndpoint& endpoint)
        : endpoint_(endpoint), channel_(std::make_shared<client::Channel>(executor)), deadline_(executor) {}

    asio::awaitable<void> send_request(std::string target) {
        auto lookup = client::resolve(endpoint_.host, [] { return false; }, endpoint_.timeout);
        const auto found = co_await std::move(lookup);
        check(found.error);
        renew_deadline();
        auto [error, address] = co_await asio::async_connect(channel_->socket(), found.endpoints, kAsValue);
        check(error);
        channel_->socket().non_blocking(true);
        if (endpoint_.tls) {
            const auto encrypted = co_await channel_->encrypt(*endpoint_.tls, endpoint_.host.name);
            if (!encrypted) throw http_failure(kCannotConnect, endpoint_, "TLS: " + encrypted.error().where);
        }
        const auto own = channel_->socket().local_endpoint(error);
        check(error);
        const auto announced = announcement_for(endpoint_, own.address(), address.address());
        const auto authorization = endpoint_.for_teams ? "" : authorization_for(endpoint_, announced);
        const auto request = request_for(endpoint_, authorization, target);
        for (std::string_view rest = request;;) {
            rest.remove_prefix(channel_->write_some(rest, error));
            if (error != asio::error::would_block) check(error);
            if (!error && rest.empty()) break;
            const auto [ended] = co_await channel_->socket().async_wait(asio::socket_base::wait_write, kAsValue);
            check(ended);
        }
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
            why += "; it listens only on loopback (admin.serverAddress)";
        if (endpoint_.for_teams) why += "; a firewall must let zabd.admin.teamPort pass";
        throw http_failure(kCannotConnect, endpoint_, why + ". Check the address, which --http sets");
    }

    const HttpEndpoint& endpoint_;
    std::shared_ptr<client::Channel> channel_;
    asio::steady_timer deadline_;
    std::string buffer_ = std::string(kHttpPieceBytes, '\0');
};

/// Parses a response incrementally. The body may have any length.
class ResponseReader {
public:
    ResponseReader() {
        parser_.header_limit(kHttpPieceBytes);
        parser_.body_limit(std::numeric_limits<std::uint64_t>::max());
    }

    /// Returns the next part of the body, which is valid until the next call. nullopt: the bytes are not HTTP.
    std::optional<std::string_view> read(std::string_view bytes) {
        auto& body = parser_.get().body();
        body.clear();
        unparsed_ += bytes;
        boost::system::error_code error;
        while (!error && !unparsed_.empty() && !done()) unparsed_.erase(0, parser_.put(asio::buffer(unparsed_), error));
        if (error && error != http::error::need_more) return std::nullopt;
        return std::string_view(static_cast<const char*>(body.data().data()), body.size());
    }

    /// 0: the head is not complete.
    [[nodiscard]] unsigned status() const { return parser_.is_header_done() ? parser_.get().result_int() : 0; }
    [[nodiscard]] bool done() const { return parser_.is_done(); }

private:
    http::response_parser<http::basic_dynamic_body<boost::beast::flat_buffer>> parser_;
    std::string unparsed_;
};

Failure refusal_of(const HttpEndpoint& endpoint, unsigned status, const std::string& text) {
    const auto body = Json::parse(text, nullptr, false);
    const Json::json_pointer message("/error/message");
    const auto reason = body.contains(message) && body[message].is_string() ? body[message].get<std::string>()
                                                                            : fmt::format("status {}", status);
    if (status != 401 && status != 403) return http_failure(status == 400 ? kUsage : kFailed, endpoint, reason);
    for (const auto ended : {wire::kTokenExpired, wire::kTokenRevoked, wire::kCertificateRevoked})
        if (reason.contains(ended)) return http_failure(kCredentialEnded, endpoint, reason);
    if (endpoint.for_teams) return http_failure(kNotAllowed, endpoint, reason);
    if (const Json::json_pointer code("/error/code"); body.contains(code) && body[code] == "NoAuth")
        return http_failure(kNotAllowed, endpoint, reason + "; no token overrides an ACL");
    if (endpoint.token && !endpoint.token->file.empty())
        return http_failure(kNotAllowed, endpoint,
                            fmt::format("needs another token than that in {} ({})", endpoint.token->file, reason));
    const auto* advice = endpoint.token ? "needs another token: check" : "needs a token: set";
    return http_failure(kNotAllowed, endpoint,
                        fmt::format("{} the environment variable {} ({})", advice, kTokenVariable, reason));
}

constexpr std::uint16_t kHttpPort = 8080;  // the default of admin.serverPort
constexpr std::size_t kAdmnBytesMax = 4096;

HttpEndpoint given_endpoint(const Settings& settings, std::string given) {
    const bool tls = given.starts_with("https://");
    if (tls || given.starts_with("http://")) given.erase(0, given.find("//") + 2);
    const auto host = given.substr(0, given.find('/'));
    HttpEndpoint endpoint{.host = parse_server(host.empty() ? settings.server : host).hosts.front(),
                          .timeout = settings.timeout,
                          .token = settings.token};
    if (const auto path = trimmed(std::string_view(given).substr(host.size()), "/"); !path.empty())
        endpoint.prefix = '/' + std::string(path);
    const std::uint16_t proxy_port = tls ? 443 : 80;
    if (!host.contains(':')) endpoint.host.port = endpoint.prefix.empty() ? kHttpPort : proxy_port;
    if (tls) endpoint.tls = settings.tls.value_or(client::Tls{});
    return endpoint;
}

/// The servers of --server, beginning with the one that the shell is connected to.
asio::awaitable<std::vector<client::Host>> servers_to_ask(Context& context) {
    auto hosts = co_await resolve_servers(context.settings.server, context.settings.timeout);
    if (const auto* connected = context.connected_client())
        std::ranges::stable_partition(hosts, [&](const auto& host) { return text_of(host) == connected->server(); });
    co_return hosts;
}

/// nullopt: the server cannot be reached. Empty: it does not know the word, and has closed the connection.
asio::awaitable<std::optional<std::string>> ask_admn(const Context& context, client::Host host,
                                                     client::Millis timeout) {
    const std::string word = "admn";
    const auto tls = context.client_options().tls;
    const auto answer = co_await client::send_four_letter_word(host, word, timeout, tls, kAdmnBytesMax);
    if (!answer.error || answer.error == asio::error::connection_reset) co_return answer.text;
    if (tls && answer.error != asio::error::timed_out) {
        // --tls-ca may be meant for the endpoint alone. An answer without TLS must not turn TLS off, though.
        const std::optional<client::Tls> none;
        const auto plain = co_await client::send_four_letter_word(host, word, timeout, none, kAdmnBytesMax);
        if (client::fields_of(plain.text, ": ")["Protocols"].contains("https")) co_return plain.text;
    }
    co_return std::nullopt;
}

/// The teams' port in the answer to admn, unless other credentials or the endpoint itself may give a higher role.
std::optional<std::uint16_t> team_port_in(const Context& context, const client::Host& server,
                                          const std::string& answer) {
    const auto& tls = context.settings.tls;
    const bool has_others =
        context.settings.token || std::getenv(kUserVariable) || !context.settings.identities.empty();
    if (!tls || tls->certificate.empty() || has_others) return std::nullopt;
    auto fields = client::fields_of(answer, ": ");
    if (fields["Client certificates"] == "true" && (fields["Loopback only"] != "true" || is_loopback(server.name)))
        return std::nullopt;
    return parse_number<std::uint16_t>(fields["Team port"]);
}

HttpEndpoint advertised_endpoint(const Context& context, const client::Host& server, const std::string& answer) {
    if (const auto port = team_port_in(context, server, answer))
        return {.host = {server.name, *port, server.address},
                .tls = context.client_options().tls,
                .timeout = context.settings.timeout,
                .for_teams = true};
    auto fields = client::fields_of(answer, ": ");
    const auto& protocols = fields["Protocols"];
    if (protocols == "none") {
        throw Failure(kCannotConnect,
                      fmt::format("{} has no HTTP endpoint: admin.enableServer is false, or the port was taken. Set "
                                  "that of another member with --http",
                                  text_of(server)));
    }
    const auto port = parse_number<std::uint16_t>(fields["Port"]).value_or(kHttpPort);
    HttpEndpoint endpoint{.host = {server.name, port, server.address},
                          .timeout = context.settings.timeout,
                          .client_port = server.port,
                          .token = context.settings.token};
    const auto tls = context.client_options().tls;
    if (protocols == "https" || (protocols.contains("https") && tls)) endpoint.tls = tls.value_or(client::Tls{});
    endpoint.loopback_only = fields["Loopback only"] == "true";
    const bool is_exposed = !endpoint.tls && !endpoint.loopback_only && !is_loopback(server.name);
    if (tls && is_exposed && endpoint.token && endpoint.token->is_identity())
        throw http_failure(kCannotConnect, endpoint,
                           "has no TLS, so the token was not sent. Set admin.forceHttps there, or name it with --http");
    return endpoint;
}

/// If the endpoint in the answer listens only on loopback, as after `zabd init`, and the server runs on this machine:
/// that server at the loopback address.
asio::awaitable<std::optional<client::Host>> on_own_loopback(const Context& context, client::Host server,
                                                             std::string answer) {
    const std::string loopback = "127.0.0.1";
    auto fields = client::fields_of(answer, ": ");
    const auto port = parse_number<std::uint16_t>(fields["Port"]);
    if (!port || fields["Loopback only"] != "true" || is_loopback(server.name) ||
        team_port_in(context, server, answer) ||
        !announcement_at({.host = {loopback, *port}, .timeout = context.settings.timeout}, loopback))
        co_return std::nullopt;
    auto lookup = client::resolve(server, [] { return false; }, context.settings.timeout);
    const auto found = co_await std::move(lookup);
    const auto is_own = [&](const asio::ip::tcp::endpoint& place) {
        boost::system::error_code error;
        asio::ip::udp::socket probe(context.executor());
        probe.connect({place.address(), place.port()}, error);  // sends nothing, but chooses our own address
        return !error && (place.address().is_loopback() || probe.local_endpoint(error).address() == place.address());
    };
    if (std::ranges::none_of(found.endpoints, is_own)) co_return std::nullopt;
    server.address = loopback;
    if (!fields["Protocols"].contains("https")) server.name = loopback;  // which the endpoint accepts as Host
    co_return server;
}

/// Why another server would be a better choice, by this one's answer to admn. Empty: none would.
std::string_view drawback_of(const Context& context, const client::Host& server,
                             const std::optional<std::string>& answer) {
    if (!answer) return "does not answer";
    auto fields = client::fields_of(*answer, ": ");
    const bool is_open = fields.contains("Port") &&
                         (fields["Loopback only"] != "true" || is_loopback(server.name) || is_loopback(server.address));
    if (!is_open && !team_port_in(context, server, *answer)) return "offers no HTTP endpoint";
    return fields["Serving"] == "false" ? "does not serve" : "";
}

/// Gives each server as much time as a client that connects.
asio::awaitable<std::optional<HttpEndpoint>> first_healthy_endpoint(const Context& context,
                                                                    const std::vector<client::Host>& servers) {
    const auto timeout = std::min(context.settings.timeout, context.client_options().connect_timeout);
    std::string_view first_drawback;
    for (const auto& server : servers) {
        const auto answer = co_await ask_admn(context, server, timeout);
        const auto local = co_await on_own_loopback(context, server, answer.value_or(""));
        const auto drawback = drawback_of(context, local.value_or(server), answer);
        if (first_drawback.empty()) first_drawback = drawback;
        if (!drawback.empty()) continue;
        if (!first_drawback.empty() && !local)
            context.output.message(
                fmt::format("zabctl: {} {}; asking {}", text_of(servers.front()), first_drawback, text_of(server)));
        co_return advertised_endpoint(context, local.value_or(server), *answer);
    }
    co_return std::nullopt;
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
    co_await connection.send_request(std::move(target));

    ResponseReader response;
    std::string refusal;
    while (!response.done() && refusal.size() < kHttpPieceBytes) {
        const auto bytes = co_await connection.receive();
        const auto body = response.read(bytes);
        if (bytes.empty() || !body) break;
        if (response.status() / 100 == 2) {
            on_body(*body);
        } else {
            refusal += *body;
        }
    }
    if (response.status() == 0)
        throw http_failure(kCannotConnect, endpoint, "no HTTP response. Check the address, which --http sets");
    if (response.status() / 100 != 2 && endpoint.on_refusal) endpoint.on_refusal(response.status(), refusal);
    if (response.status() == 503) throw Unavailable(refusal_of(endpoint, response.status(), refusal));
    if (response.status() / 100 != 2) throw refusal_of(endpoint, response.status(), refusal);
}

asio::awaitable<Json> http_get(HttpEndpoint endpoint, std::string target) {
    std::string text;
    auto reading = http_read(endpoint, std::move(target), [&text](std::string_view piece) { text += piece; });
    co_await std::move(reading);
    auto body = Json::parse(text, nullptr, false);
    if (!body.is_object()) throw http_failure(kFailed, endpoint, "the response is incomplete, or is not from zabd");
    co_return body;
}

CLI::Option* http_option(CLI::App& app, std::string& given) {
    return app
        .add_option("--http", given,
                    "HTTP endpoint of the server; prefix it with https:// for TLS (default: ask the server)")
        ->type_name("HOST:PORT");
}

asio::awaitable<HttpEndpoint> http_endpoint(Context& context, std::string given, std::vector<client::Host> servers) {
    if (!given.empty()) co_return given_endpoint(context.settings, given);
    if (servers.empty()) servers = co_await servers_to_ask(context);
    if (servers.size() > 1) {
        const auto healthy = co_await first_healthy_endpoint(context, servers);
        if (healthy) co_return *healthy;
    }
    for (const auto& server : servers) {
        const auto answer = co_await ask_admn(context, server, context.settings.timeout);
        if (!answer) continue;
        if (server != servers.front())
            context.output.message(
                fmt::format("zabctl: {} does not answer; asking {}", text_of(servers.front()), text_of(server)));
        const auto local = co_await on_own_loopback(context, server, *answer);
        co_return advertised_endpoint(context, local.value_or(server), *answer);
    }
    // Never guess a port: another server may have it, and a host that has failed TLS verification must not get the token.
    throw Failure(kCannotConnect,
                  fmt::format("{} does not answer{}. Check --server, or set the server's HTTP endpoint with --http",
                              text_of(servers.front()),
                              context.client_options().tls ? " with TLS and a trusted certificate" : ""));
}

}  // namespace zabd::zabctl
