#include "zabctl/local_token.hpp"

#include "base/number.hpp"
#include "ops/local_token.hpp"

#include <boost/asio/local/stream_protocol.hpp>
#include <sys/socket.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

namespace zabd::zabctl {

std::string local_token(const HttpEndpoint& endpoint, const std::string& ip_address) {
    using Local = boost::asio::local::stream_protocol;
    Local::iostream link;
    link.expires_after(endpoint.timeout);
    link.connect(Local::endpoint('\0' + ops::local_token_socket(ip_address, endpoint.host.port)));
    ucred peer{};
    socklen_t size = sizeof peer;
    if (!link || ::getsockopt(link.socket().native_handle(), SOL_SOCKET, SO_PEERCRED, &peer, &size) != 0 ||
        peer.uid != ::geteuid())
        return {};

    std::string answer;
    std::getline(link, answer, '\0');
    std::string_view directory = answer;
    const auto client_port = take_number_before<std::uint16_t>(' ', directory);
    // If the named server is down or behind a tunnel, another one may have its HTTP port here.
    if (!client_port || (endpoint.client_port && endpoint.client_port != client_port)) return {};
    std::string token;
    std::ifstream(std::filesystem::path(directory) / ops::kLocalTokenFile) >> token;
    return token;
}

}  // namespace zabd::zabctl
