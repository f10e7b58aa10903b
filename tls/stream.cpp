#include "tls/stream.hpp"

#include "base/host_port.hpp"
#include "tls/certificate.hpp"
#include "tls/context.hpp"
#include "tls/openssl.hpp"
#include "tls/subject.hpp"

#include <boost/asio/error.hpp>
#include <openssl/err.h>

#include <algorithm>
#include <utility>

namespace zabd::tls {
namespace {

/// Of the thread's last call of OpenSSL; empty if only the socket failed.
std::string protocol_failure() {
    const auto code = ::ERR_peek_error();
    if (code == 0 || ERR_SYSTEM_ERROR(code)) return {};
    const int reason = ERR_GET_REASON(code);
    if (reason == SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE) return "the client has shown no certificate";
    if (reason == SSL_R_TLSV13_ALERT_CERTIFICATE_REQUIRED) return "the server requires a client certificate";
    const int alert = reason - SSL_AD_REASON_OFFSET;
    if (alert >= SSL_AD_BAD_CERTIFICATE && alert <= SSL_AD_UNKNOWN_CA && alert != SSL_AD_ILLEGAL_PARAMETER)
        return std::string("the other side refuses our certificate: ") + ::SSL_alert_desc_string_long(alert);
    return openssl_error();
}

}  // namespace

void Stream::Free::operator()(ssl_st* connection) const { ::SSL_free(connection); }

Stream::Stream(std::shared_ptr<const Context> context, int socket, Side side, std::vector<std::string> hosts)
    : context_(std::move(context)), connection_(::SSL_new(context_->get())) {
    auto* connection = connection_.get();
    use_descriptor(socket);
    SSL_set_app_data(connection, &failure_);
    if (side == Side::kServer) {
        ::SSL_set_accept_state(connection);
    } else {
        ::SSL_set_connect_state(connection);
        ::SSL_set_verify(connection, SSL_VERIFY_PEER, nullptr);  // whatever we ask of clients
        if (!is_ip_address(hosts.front())) ::SSL_set_tlsext_host_name(connection, hosts.front().data());
    }
    hosts_ = std::move(hosts);
}

Stream::~Stream() = default;

void Stream::use_descriptor(int socket) {
    auto* bio = socket_bio(socket).release();
    ::SSL_set_bio(connection_.get(), bio, bio);
}

Stream::Progress Stream::shake_hands() {
    ::ERR_clear_error();
    if (::SSL_do_handshake(connection_.get()) == 1) return check_peer();
    if (last_error() != boost::asio::error::would_block) return Progress::kFailed;
    return SSL_want_write(connection_.get()) ? Progress::kWantsWrite : Progress::kWantsRead;
}

/// After the handshake and not within it, because a resumed session skips the checks of certificates.
Stream::Progress Stream::check_peer() {
    auto* certificate = ::SSL_get0_peer_certificate(connection_.get());
    if (certificate == nullptr && ::SSL_is_server(connection_.get()) == 1) return Progress::kDone;  // none is needed
    if (certificate == nullptr) return failure_ = "the server has shown no certificate", Progress::kFailed;
    peer_subject_ = spellings_of_subject(certificate);
    const auto& subject = peer_subject_.front();
    if (::X509_cmp_current_time(::X509_get0_notAfter(certificate)) < 0)
        return failure_ = "the certificate " + subject + " is refused: certificate has expired", Progress::kFailed;
    failure_ = host_mismatch(std::exchange(hosts_, {}));
    return failure_.empty() ? Progress::kDone : Progress::kFailed;
}

std::string Stream::host_mismatch(const std::vector<std::string>& hosts) const {
    const auto& options = context_->options();
    const bool checks =
        ::SSL_is_server(connection_.get()) == 1 ? options.checks_client_host : options.checks_server_host;
    auto* certificate = ::SSL_get0_peer_certificate(connection_.get());
    if (!checks || certificate == nullptr || hosts.empty() ||
        std::ranges::any_of(hosts, [&](const auto& host) { return is_for_host(certificate, host); }))
        return {};
    return "the certificate " + peer_subject_.front() +
           (hosts.size() == 1 ? " is not for the host " + hosts.front() : " is for none of the expected hosts");
}

boost::system::error_code Stream::last_error() {
    switch (::SSL_get_error(connection_.get(), 0)) {
        case SSL_ERROR_WANT_READ:
        case SSL_ERROR_WANT_WRITE: return boost::asio::error::would_block;
        case SSL_ERROR_ZERO_RETURN: return boost::asio::error::eof;
        default: break;
    }
    if (failure_.empty()) failure_ = protocol_failure();
    return boost::asio::error::connection_reset;
}

std::size_t Stream::read_some(std::span<char> buffer, boost::system::error_code& error) {
    std::size_t total = 0;
    error.clear();
    while (total < buffer.size()) {
        std::size_t size = 0;
        ::ERR_clear_error();
        if (::SSL_read_ex(connection_.get(), buffer.data() + total, buffer.size() - total, &size) != 1) {
            error = last_error();
            break;
        }
        total += size;
    }
    more_ = total != 0 && error != boost::asio::error::would_block;
    if (total != 0) error.clear();  // the next call returns it again
    return total;
}

std::size_t Stream::write_some(std::string_view bytes, boost::system::error_code& error) {
    std::size_t size = 0;
    error.clear();
    ::ERR_clear_error();
    if (::SSL_write_ex(connection_.get(), bytes.data(), bytes.size(), &size) != 1) error = last_error();
    return size;
}

void Stream::finish() {
    ::ERR_clear_error();
    ::SSL_shutdown(connection_.get());  // sends it if there is room; the peer's answer does not matter
}

}  // namespace zabd::tls
