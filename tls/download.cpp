#include "tls/download.hpp"

#include "tls/openssl.hpp"

#include <openssl/http.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <ctime>
#include <utility>

namespace zabd::tls {
namespace {

constexpr int kDownloadSeconds = 2;
constexpr int kRedirectsMax = 5;
constexpr unsigned kPollMs = 10;
constexpr std::size_t kBodyBytesMax = 32 << 20;

void free_text(char* text) { OPENSSL_free(text); }
void close_http(OSSL_HTTP_REQ_CTX* connection) { ::OSSL_HTTP_close(connection, 1); }

struct WebAnswer {
    std::string body{};
    std::string redirect{};  // where to ask instead
};

/// The library leaves it in the connection, which the server closes after it.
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

Result<WebAnswer> ask_once(const std::string& url, const std::string& ocsp_request, std::time_t deadline) {
    char *host = nullptr, *port = nullptr, *path = nullptr, *redirect = nullptr;
    int https = 0;
    const int parsed =
        ::OSSL_HTTP_parse_url(url.c_str(), &https, nullptr, &host, &port, nullptr, &path, nullptr, nullptr);
    const Owned<char, free_text> owned_host(host), owned_port(port), owned_path(path);
    if (parsed != 1 || https != 0) return failure(ErrorKind::kIo, url + " is not an address for plain HTTP");

    const auto seconds = static_cast<int>(std::max<std::time_t>(deadline - std::time(nullptr), 1));
    const auto request = ocsp_request.empty() ? Bio() : memory_bio(ocsp_request);
    const Owned<OSSL_HTTP_REQ_CTX, close_http> connection(
        ::OSSL_HTTP_open(host, port, nullptr, nullptr, 0, nullptr, nullptr, nullptr, nullptr, 0, seconds));
    const bool asked = connection && ::OSSL_HTTP_set1_request(connection.get(), path, nullptr,
                                                              request ? "application/ocsp-request" : nullptr,
                                                              request.get(), nullptr, 0, kBodyBytesMax, -1, 0) == 1;
    const Bio answer(asked ? ::OSSL_HTTP_exchange(connection.get(), &redirect) : nullptr);
    if (const Owned<char, free_text> owned_redirect{redirect}) return WebAnswer{.redirect = redirect};
    if (!answer) return failure(ErrorKind::kIo, url + " does not answer: " + openssl_error());
    return WebAnswer{.body = body_in(answer.get(), deadline)};
}

/// A redirect may name a whole address, a path, or a name in the same folder.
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
        auto answer = ask_once(url, ocsp_request, deadline);
        if (!answer) return std::unexpected(answer.error());
        if (answer->redirect.empty()) return std::move(answer->body);
        url = resolved(url, answer->redirect);
    }
    return failure(ErrorKind::kIo, url + " is reached only by too many or too slow redirects");
}

}  // namespace zabd::tls
