// Reads from the HTTP endpoint of a zabd server (docs/admin.md).
//
// Login     with a local server's own token (local_token.hpp), that in kTokenVariable, or as the user in kUserVariable.
// TLS       for https://, with the authorities and the certificate of the settings.
// Errors    Failure: kCannotConnect, kNotAllowed, kFailed, or kUsage if the server refuses a parameter.
#pragma once

#include "zabctl/command.hpp"
#include "zabctl/reply_text.hpp"
#include "zabctl/settings.hpp"

#include <boost/asio/awaitable.hpp>

#include <functional>
#include <string>

namespace zabd::zabctl {

inline constexpr const char* kTokenVariable = "ZABD_TOKEN";
inline constexpr const char* kUserVariable = "ZABD_HTTP_USER";  // user:password

struct HttpEndpoint {
    client::Host host;
    std::optional<client::Tls> tls{};
    client::Millis timeout{};                    // for each wait
    std::string_view method = "GET";             // requests have no body
    bool loopback_only = false;                  // as its server has said
    std::optional<std::uint16_t> client_port{};  // if the user has named that, and not the endpoint
    std::string prefix{};                        // the sub-path of a proxy: "/zabd"
};

CLI::Option* http_option(CLI::App& app, std::string& given);
/// `given`: the value of that option. If it is empty, the shell's server, or else the first one that can be reached, is
/// asked for its port. The host is always one that the user has named, so no answer can lead credentials elsewhere.
boost::asio::awaitable<HttpEndpoint> http_endpoint(Context& context, std::string given);

/// Text as part of a URL. Slashes stay.
[[nodiscard]] std::string url_escaped(std::string_view text);

/// `target`: path and query. Passes on the body as it comes. The caller must notice if its end is missing.
boost::asio::awaitable<void> http_read(HttpEndpoint endpoint, std::string target,
                                       std::function<void(std::string_view)> on_body);
boost::asio::awaitable<Json> http_get(HttpEndpoint endpoint, std::string target);

}  // namespace zabd::zabctl
