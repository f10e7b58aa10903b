// Finds a server's HTTP endpoint: from --http, or with the four-letter word `admn` on its client port.
#include "base/number.hpp"
#include "base/text.hpp"
#include "client/four_letter_word.hpp"
#include "zabctl/context.hpp"
#include "zabctl/http_client.hpp"

#include <boost/asio/error.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace zabd::zabctl {
namespace {

namespace asio = boost::asio;

constexpr std::uint16_t kHttpPort = 8080;  // the default of admin.serverPort
constexpr std::size_t kAdmnBytesMax = 4096;

HttpEndpoint given_endpoint(const Settings& settings, std::string given) {
    const bool tls = given.starts_with("https://");
    if (tls || given.starts_with("http://")) given.erase(0, given.find("//") + 2);
    const auto host = given.substr(0, given.find('/'));
    HttpEndpoint endpoint{.host = parse_server(host.empty() ? settings.server : host).hosts.front(),
                          .timeout = settings.timeout};
    if (const auto path = trimmed(std::string_view(given).substr(host.size()), "/"); !path.empty())
        endpoint.prefix = '/' + std::string(path);
    const std::uint16_t proxy_port = tls ? 443 : 80;
    if (!host.contains(':')) endpoint.host.port = endpoint.prefix.empty() ? kHttpPort : proxy_port;
    if (tls) endpoint.tls = settings.tls.value_or(client::Tls{});
    return endpoint;
}

/// The shell's server first.
std::vector<client::Host> servers_to_ask(Context& context) {
    auto hosts = parse_server(context.settings.server).hosts;
    if (const auto* connected = context.connected_client())
        std::ranges::stable_partition(hosts, [&](const auto& host) { return text_of(host) == connected->server(); });
    return hosts;
}

/// nullopt: the server cannot be reached. Empty: it does not know the word, and has closed the connection.
asio::awaitable<std::optional<std::string>> ask_admn(const Context& context, client::Host host) {
    const std::string word = "admn";
    const auto tls = context.client_options().tls;
    const auto timeout = context.settings.timeout;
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

HttpEndpoint advertised_endpoint(const Context& context, const client::Host& server, const std::string& answer) {
    auto fields = client::fields_of(answer, ": ");
    const auto& protocols = fields["Protocols"];
    if (protocols == "none") {
        throw Failure(kCannotConnect,
                      fmt::format("{} has no HTTP endpoint: admin.enableServer is false, or the port was taken. Set "
                                  "that of another member with --http",
                                  text_of(server)));
    }
    const auto port = parse_number<std::uint16_t>(fields["Port"]).value_or(kHttpPort);
    HttpEndpoint endpoint{.host = {server.name, port}, .timeout = context.settings.timeout, .client_port = server.port};
    const auto tls = context.client_options().tls;
    if (protocols == "https" || (protocols.contains("https") && tls)) endpoint.tls = tls.value_or(client::Tls{});
    endpoint.loopback_only = fields["Loopback only"] == "true";
    return endpoint;
}

}  // namespace

CLI::Option* http_option(CLI::App& app, std::string& given) {
    return app
        .add_option("--http", given, "The server's HTTP endpoint, after https:// for TLS (default: ask the server)")
        ->type_name("HOST:PORT");
}

asio::awaitable<HttpEndpoint> http_endpoint(Context& context, std::string given) {
    if (!given.empty()) co_return given_endpoint(context.settings, given);
    const auto servers = servers_to_ask(context);
    for (const auto& server : servers) {
        const auto answer = co_await ask_admn(context, server);
        if (!answer) continue;
        if (server != servers.front())
            context.output.message(
                fmt::format("zabctl: {} does not answer; asking {}", text_of(servers.front()), text_of(server)));
        co_return advertised_endpoint(context, server, *answer);
    }
    // A host that has failed to prove its name must not get the token in clear instead.
    if (context.client_options().tls) {
        throw Failure(kCannotConnect, fmt::format("{} does not answer with TLS and a trusted certificate. Set the "
                                                  "server's HTTP endpoint with --http",
                                                  text_of(servers.front())));
    }
    co_return advertised_endpoint(context, servers.front(), {});
}

}  // namespace zabd::zabctl
