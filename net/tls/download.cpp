#include "net/tls/download.hpp"

#include "base/host_port.hpp"
#include "net/dns/lookup.hpp"
#include "net/tls/openssl.hpp"

#include <boost/asio/ip/tcp.hpp>
#include <openssl/http.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <ctime>
#include <system_error>
#include <utility>

namespace zabd::tls {
namespace {

constexpr int kDownloadSeconds = 2;
constexpr int kRedirectsMax = 5;
constexpr unsigned kPollMs = 10;
constexpr std::size_t kBodyBytesMax = 32 << 20;

void free_text(char* text) { OPENSSL_free(text); }
void close_http(OSSL_HTTP_REQ_CTX* connection) { ::OSSL_HTTP_close(connection, 1); }

struct HttpResponse {
    std::string body{};
    std::string redirect{};  // the target of a redirect
};

/// OpenSSL leaves the body unread in the connection. It ends when the server closes the connection.
std::string body_in(BIO* connection, std::time_t deadline) {
    std::string body;
    std::array<char, 16 << 10> part{};
    while (body.size() <= kBodyBytesMax && std::time(nullptr) <= deadline) {
        if (const int size = ::BIO_read(connection, part.data(), part.size()); size > 0) {
            body.append(part.data(), static_cast<std::size_t>(size));
        } else if (BIO_should_retry(connection) == 0 || ::BIO_wait(connection, deadline, kPollMs) <= 0) {
            break;
        }
    }
    return body;
}

std::chrono::seconds time_until(std::time_t deadline) {
    return std::chrono::seconds(std::max<std::time_t>(deadline - std::time(nullptr), 1));
}

/// Returns an errno, or 0.
int connect_within(int socket, const boost::asio::ip::tcp::endpoint& to, std::chrono::milliseconds timeout) {
    if (::connect(socket, to.data(), static_cast<socklen_t>(to.size())) != 0 && errno != EINPROGRESS) return errno;
    pollfd writable{socket, POLLOUT, 0};
    int error = ETIMEDOUT;
    socklen_t size = sizeof error;
    if (TEMP_FAILURE_RETRY(::poll(&writable, 1, static_cast<int>(timeout.count()))) == 1)
        ::getsockopt(socket, SOL_SOCKET, SO_ERROR, &error, &size);
    return error;
}

/// OpenSSL would look the name up without a deadline. Null if the environment names a proxy, which OpenSSL must dial.
Result<Bio> connect_directly(const char* host, std::uint16_t port, std::time_t deadline) {
    if (::OSSL_HTTP_adapt_proxy(nullptr, nullptr, host, 0) != nullptr) return Bio();
    const auto answer = dns::Lookup(parse_host(host).value_or(host), time_until(deadline)).wait();
    auto why = answer.message();
    for (const auto& address : answer.addresses) {
        const int socket =
            ::socket(address.is_v6() ? AF_INET6 : AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
        Bio owner(socket < 0 ? nullptr : ::BIO_new_socket(socket, BIO_CLOSE));
        const int error = owner ? connect_within(socket, {address, port}, time_until(deadline)) : errno;
        if (error == 0) return owner;
        why = std::system_category().message(error);
        if (error == ETIMEDOUT) break;
    }
    return failure(ErrorKind::kIo, why);
}

Result<HttpResponse> request_once(const std::string& url, const std::string& ocsp_request, std::time_t deadline) {
    char *host = nullptr, *port = nullptr, *path = nullptr, *redirect = nullptr;
    int https = 0, number = 0;
    const int parsed =
        ::OSSL_HTTP_parse_url(url.c_str(), &https, nullptr, &host, &port, &number, &path, nullptr, nullptr);
    const Owned<char, free_text> owned_host(host), owned_port(port), owned_path(path);
    if (parsed != 1 || https != 0) return failure(ErrorKind::kIo, url + " is not an address for plain HTTP");

    const auto socket = connect_directly(host, static_cast<std::uint16_t>(number), deadline);
    if (!socket) return failure(ErrorKind::kIo, url + " does not answer: " + socket.error().where);
    const auto seconds = static_cast<int>(time_until(deadline).count());
    const auto request = ocsp_request.empty() ? Bio() : memory_bio(ocsp_request);
    const Owned<OSSL_HTTP_REQ_CTX, close_http> connection(
        ::OSSL_HTTP_open(host, port, nullptr, nullptr, 0, socket->get(), socket->get(), nullptr, nullptr, 0, seconds));
    const bool asked = connection && ::OSSL_HTTP_set1_request(connection.get(), path, nullptr,
                                                              request ? "application/ocsp-request" : nullptr,
                                                              request.get(), nullptr, 0, kBodyBytesMax, -1, 0) == 1;
    const Bio answer(asked ? ::OSSL_HTTP_exchange(connection.get(), &redirect) : nullptr);
    if (const Owned<char, free_text> owned_redirect{redirect}) return HttpResponse{.redirect = redirect};
    if (!answer) return failure(ErrorKind::kIo, url + " does not answer: " + openssl_error());
    return HttpResponse{.body = body_in(answer.get(), deadline)};
}

/// The target of a redirect may be a full URL, an absolute path or a relative path.
std::string resolved(const std::string& url, const std::string& redirect) {
    if (redirect.contains("://")) return redirect;
    if (redirect.starts_with("//")) return "http:" + redirect;
    const auto path = std::min(url.find('/', url.find("://") + 3), url.size());
    if (redirect.starts_with('/')) return url.substr(0, path) + redirect;
    return url.substr(0, std::max(path, url.rfind('/', url.find('?')))) + '/' + redirect;
}

}  // namespace

Result<std::string> download(std::string url, const std::string& ocsp_request) {
    const auto deadline = std::time(nullptr) + kDownloadSeconds;
    for (int redirects = 0; redirects <= kRedirectsMax && std::time(nullptr) <= deadline; ++redirects) {
        auto answer = request_once(url, ocsp_request, deadline);
        if (!answer) return std::unexpected(answer.error());
        if (answer->redirect.empty()) return std::move(answer->body);
        url = resolved(url, answer->redirect);
    }
    return failure(ErrorKind::kIo, url + " cannot be fetched: too many redirects, or they timed out");
}

}  // namespace zabd::tls
