#include "net/tls/revocation.hpp"

#include "base/host_port.hpp"
#include "net/dns/lookup.hpp"
#include "net/tls/openssl.hpp"

#include <boost/asio/ip/tcp.hpp>
#include <openssl/http.h>
#include <openssl/ocsp.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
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
#include <string_view>
#include <system_error>
#include <utility>

namespace zabd::tls {
namespace {

// --- downloads -------------------------------------------------------------------------------------------------------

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

/// Fetches a CRL with a GET, or an OCSP response with a POST if `ocsp_request` is not empty. Follows 301 and 302, at
/// most five times: OpenSSL's HTTP client reports no other redirects.
///
/// Time      The call blocks for about two seconds in all. Only the lookup of a proxy's name has no deadline.
/// Bounds    The body is truncated at the deadline or beyond 32 MiB.
Result<std::string> download(std::string url, const std::string& ocsp_request) {
    const auto deadline = std::time(nullptr) + kDownloadSeconds;
    for (int redirects = 0; redirects <= kRedirectsMax && std::time(nullptr) <= deadline; ++redirects) {
        auto answer = ZABD_TRY(request_once(url, ocsp_request, deadline));
        if (answer.redirect.empty()) return std::move(answer.body);
        url = resolved(url, answer.redirect);
    }
    return failure(ErrorKind::kIo, url + " cannot be fetched: too many redirects, or they timed out");
}

// --- CRLs and OCSP responses -----------------------------------------------------------------------------------------

constexpr long kClockSkewSeconds = 300;
constexpr long kUndatedAnswerSeconds = 900;  // validity of an OCSP response without nextUpdate
constexpr std::size_t kCacheEntriesMax = 20'000;
constexpr std::chrono::seconds kVerdictTtl{300};
constexpr std::chrono::seconds kFetchedTtl{10};

std::unexpected<Error> unknown(std::string why) { return failure(ErrorKind::kIo, std::move(why)); }

/// The http:// URLs among the certificate's CRL distribution points.
std::vector<std::string> distribution_points(const X509* certificate) {
    std::vector<std::string> urls;
    const Owned<CRL_DIST_POINTS, CRL_DIST_POINTS_free> points(
        static_cast<CRL_DIST_POINTS*>(::X509_get_ext_d2i(certificate, NID_crl_distribution_points, nullptr, nullptr)));
    for (int i = 0; i < sk_DIST_POINT_num(points.get()); ++i) {
        const auto* point = sk_DIST_POINT_value(points.get(), i)->distpoint;
        if (point == nullptr || point->type != 0) continue;
        for (int j = 0; j < sk_GENERAL_NAME_num(point->name.fullname); ++j) {
            const auto* name = sk_GENERAL_NAME_value(point->name.fullname, j);
            if (name->type != GEN_URI) continue;
            const auto url = bytes_of(name->d.uniformResourceIdentifier);
            if (url.starts_with("http://")) urls.emplace_back(url);
        }
    }
    return urls;
}

/// DER or PEM. Null: neither.
RevocationList list_in(std::string_view bytes) {
    if (auto list = from_der<X509_CRL, X509_CRL_free>(::d2i_X509_CRL, bytes)) return list;
    char no_password[] = "";  // or OpenSSL would ask at the terminal
    return RevocationList(::PEM_read_bio_X509_CRL(memory_bio(bytes).get(), nullptr, nullptr, no_password));
}

Owned<X509_STORE, X509_STORE_free> store_with(X509* issuer) {
    Owned<X509_STORE, X509_STORE_free> store(::X509_STORE_new());
    ::X509_STORE_add_cert(store.get(), issuer);
    ::X509_STORE_set_flags(store.get(), X509_V_FLAG_PARTIAL_CHAIN);
    return store;
}

/// OpenSSL selects a CRL and checks its scope and dates. It gets only CRLs that the issuer has signed, or it could
/// select that of another CA with the same name.
Result<bool> is_listed(X509* certificate, X509* issuer, const std::vector<RevocationList>& lists) {
    const auto store = store_with(issuer);
    for (const auto& list : lists) {
        const bool named = ::X509_NAME_cmp(::X509_CRL_get_issuer(list.get()), ::X509_get_subject_name(issuer)) == 0;
        if (named && (lists.size() == 1 || ::X509_CRL_verify(list.get(), ::X509_get0_pubkey(issuer)) == 1))
            ::X509_STORE_add_crl(store.get(), list.get());
    }
    ::X509_STORE_set_flags(store.get(), X509_V_FLAG_CRL_CHECK);
    const Owned<X509_STORE_CTX, X509_STORE_CTX_free> check(::X509_STORE_CTX_new());
    ::X509_STORE_CTX_init(check.get(), store.get(), certificate, nullptr);
    if (::X509_verify_cert(check.get()) == 1) return false;
    const int error = ::X509_STORE_CTX_get_error(check.get());
    if (error == X509_V_ERR_CERT_REVOKED) return true;
    return unknown(::X509_verify_cert_error_string(error));
}

std::string request_about(const OCSP_CERTID* id) {
    const Owned<OCSP_REQUEST, OCSP_REQUEST_free> request(::OCSP_REQUEST_new());
    ::OCSP_request_add0_id(request.get(), ::OCSP_CERTID_dup(id));
    std::string bytes(static_cast<std::size_t>(::i2d_OCSP_REQUEST(request.get(), nullptr)), '\0');
    auto* end = reinterpret_cast<unsigned char*>(bytes.data());
    ::i2d_OCSP_REQUEST(request.get(), &end);
    return bytes;
}

Result<bool> says_revoked(std::string_view bytes, OCSP_CERTID* id, X509* issuer) {
    const auto response = from_der<OCSP_RESPONSE, OCSP_RESPONSE_free>(::d2i_OCSP_RESPONSE, bytes);
    const Owned<OCSP_BASICRESP, OCSP_BASICRESP_free> answer(response ? ::OCSP_response_get1_basic(response.get())
                                                                     : nullptr);
    if (!answer) return unknown("the OCSP responder answers with an error");
    ::OCSP_basic_add1_cert(answer.get(), issuer);  // an issuer that signs the answer itself need not include it
    if (::OCSP_basic_verify(answer.get(), nullptr, store_with(issuer).get(), 0) != 1)
        return unknown("the OCSP answer is not from the issuer: " + openssl_error());
    int status = V_OCSP_CERTSTATUS_UNKNOWN;
    ASN1_GENERALIZEDTIME *from = nullptr, *until = nullptr;
    ::OCSP_resp_find_status(answer.get(), id, &status, nullptr, nullptr, &from, &until);
    if (status == V_OCSP_CERTSTATUS_UNKNOWN) return unknown("the OCSP responder does not know it");
    if (::OCSP_check_validity(from, until, kClockSkewSeconds, until != nullptr ? -1 : kUndatedAnswerSeconds) != 1)
        return unknown("the OCSP answer is out of date");
    return status == V_OCSP_CERTSTATUS_REVOKED;
}

}  // namespace

Revocation::Revocation(const Options& options, std::vector<RevocationList> lists)
    : crl_(options.crl), ocsp_(options.ocsp), lists_(std::move(lists)) {}

template <class Value>
std::optional<Value> Revocation::Cache<Value>::find(const std::string& key) {
    const std::lock_guard lock(mutex_);
    const auto entry = entries_.find(key);
    if (entry == entries_.end() || entry->second.second <= std::chrono::steady_clock::now()) return std::nullopt;
    return entry->second.first;
}

template <class Value>
void Revocation::Cache<Value>::keep(const std::string& key, Value value, std::chrono::seconds time) {
    const std::lock_guard lock(mutex_);
    if (entries_.size() >= kCacheEntriesMax) entries_.clear();
    entries_[key] = {std::move(value), std::chrono::steady_clock::now() + time};
}

Result<bool> Revocation::is_revoked(X509* certificate, X509* issuer) {
    std::string hash(SHA256_DIGEST_LENGTH, '\0');
    if (::X509_digest(certificate, ::EVP_sha256(), reinterpret_cast<unsigned char*>(hash.data()), nullptr) != 1)
        return unknown(openssl_error());
    if (const auto known = verdicts_.find(hash)) return *known;
    auto revoked = ocsp_ ? check_ocsp(certificate, issuer) : check_crls(certificate, issuer);
    if (!revoked && ocsp_ && crl_) revoked = check_crls(certificate, issuer);
    if (revoked) verdicts_.keep(hash, *revoked, kVerdictTtl);
    return revoked;
}

Result<bool> Revocation::check_ocsp(X509* certificate, X509* issuer) {
    const Owned<STACK_OF(OPENSSL_STRING), X509_email_free> urls(::X509_get1_ocsp(certificate));
    if (sk_OPENSSL_STRING_num(urls.get()) <= 0) return unknown("it names no OCSP responder");
    const Owned<OCSP_CERTID, OCSP_CERTID_free> id(::OCSP_cert_to_id(nullptr, certificate, issuer));
    const auto answer = ZABD_TRY(fetch(sk_OPENSSL_STRING_value(urls.get(), 0), request_about(id.get())));
    return says_revoked(answer, id.get(), issuer);
}

Result<bool> Revocation::check_crls(X509* certificate, X509* issuer) {
    auto revoked = is_listed(certificate, issuer, lists_);
    for (const auto& url : distribution_points(certificate))
        if (!revoked) revoked = check_distribution_point(url, certificate, issuer);
    return revoked;
}

Result<bool> Revocation::check_distribution_point(const std::string& url, X509* certificate, X509* issuer) {
    const auto bytes = ZABD_TRY(fetch(url, {}));
    std::vector<RevocationList> fetched;
    if (!fetched.emplace_back(list_in(bytes))) return unknown(url + " is not a CRL");
    return is_listed(certificate, issuer, fetched);
}

Result<std::string> Revocation::fetch(const std::string& url, const std::string& request) {
    if (auto known = fetched_.find(url)) return std::move(*known);
    auto answer = download(url, request);
    if (request.empty() || !answer) fetched_.keep(url, answer, kFetchedTtl);
    return answer;
}

}  // namespace zabd::tls
