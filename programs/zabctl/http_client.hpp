// The client for the HTTP endpoint of a zabd server (docs/admin.md). It finds the endpoint from --http, or with the
// four-letter word `admn` on the client port.
//
// - The client authenticates with the first of these: the token of the settings, the user in kUserVariable, the operator
//   token of a server on this machine. If that server has no configuration file, only Token::is_identity() precedes it.
// - A client that has nothing but a certificate uses the teams' port, if the server has one.
// - https:// uses the CAs and the client certificate of the settings.
//
// Errors    Failure: kCannotConnect, kNotAllowed, kFailed, or kUsage if the server refuses a parameter.
#pragma once

#include "programs/zabctl/command.hpp"
#include "programs/zabctl/command_failure.hpp"
#include "programs/zabctl/reply_text.hpp"
#include "programs/zabctl/settings.hpp"

#include <boost/asio/awaitable.hpp>

#include <functional>
#include <string>

namespace zabd::zabctl {

inline constexpr const char* kUserVariable = "ZABD_HTTP_USER";  // user:password

struct HttpEndpoint {
    client::Host host;
    std::optional<client::Tls> tls{};
    client::Millis timeout{};  // for each wait
    std::string_view method = "GET";
    bool loopback_only = false;                  // as reported by `admn`
    std::optional<std::uint16_t> client_port{};  // set if the endpoint was found through this port
    std::string prefix{};                        // the sub-path of a proxy: "/zabd"
    bool for_teams = false;                      // zabd.admin.teamPort, which takes only certificates
    std::string json_body{};                     // empty: the request has none
    /// Gets the status and body of an error response first, and may throw its own exception.
    std::function<void(unsigned, const std::string&)> on_refusal{};
    std::optional<Token> token{};
    bool promises_receipt = false;  // for a backup: a POST will say that it is stored
};

/// The server has answered with 503, as without a quorum.
struct Unavailable : Failure {
    explicit Unavailable(const Failure& failure) : Failure(failure) {}
};

CLI::Option* http_option(CLI::App& app, std::string& given);
/// `given` is the value of --http. If it is empty, takes the endpoint of the first server that serves, or else of the
/// first that answers. The shell's server comes first. The host is always one that the user has named, so no server can
/// redirect credentials elsewhere. `servers` are asked in place of those, unless it is empty.
boost::asio::awaitable<HttpEndpoint> http_endpoint(Context& context, std::string given,
                                                   std::vector<client::Host> servers);
inline auto http_endpoint(Context& context, std::string given) { return http_endpoint(context, std::move(given), {}); }

/// Percent-encodes text, except for slashes.
[[nodiscard]] std::string url_escaped(std::string_view text);

/// `target` is the path and query. Streams the body to `on_body`. The caller must detect a truncated body.
boost::asio::awaitable<void> http_read(HttpEndpoint endpoint, std::string target,
                                       std::function<void(std::string_view)> on_body);
boost::asio::awaitable<Json> http_get(HttpEndpoint endpoint, std::string target);

}  // namespace zabd::zabctl
