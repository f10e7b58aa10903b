#include "net/tls/stream.hpp"

#include "base/host_port.hpp"
#include "net/tls/certificate.hpp"
#include "net/tls/context.hpp"
#include "net/tls/openssl.hpp"
#include "net/tls/resumption.hpp"
#include "net/tls/subject.hpp"
#include "net/tls/verified_peer.hpp"

#include <boost/asio/error.hpp>
#include <openssl/err.h>

#include <utility>

namespace zabd::tls {
namespace {

bool is_certificate_alert(int alert) {
    return alert >= SSL_AD_BAD_CERTIFICATE && alert <= SSL_AD_UNKNOWN_CA && alert != SSL_AD_ILLEGAL_PARAMETER;
}

/// By the error of this thread's last OpenSSL call.
RefusedCertificate refusal_on(const SSL* connection) {
    if (::SSL_get_verify_result(connection) != X509_V_OK) return RefusedCertificate::kTheirs;
    const int alert = ERR_GET_REASON(::ERR_peek_error()) - SSL_AD_REASON_OFFSET;
    // OpenSSL sends "decrypt error" if it trusts another CA of the same name.
    return is_certificate_alert(alert) || alert == SSL_AD_DECRYPT_ERROR ? RefusedCertificate::kOurs
                                                                        : RefusedCertificate::kNone;
}

/// The error of this thread's last OpenSSL call; empty if only the socket failed.
std::string protocol_failure() {
    const auto code = ::ERR_peek_error();
    if (code == 0 || ERR_SYSTEM_ERROR(code)) return {};
    const int reason = ERR_GET_REASON(code);
    if (reason == SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE) return "the client presented no certificate";
    if (reason == SSL_R_TLSV13_ALERT_CERTIFICATE_REQUIRED) return "the server requires a client certificate";
    const int alert = reason - SSL_AD_REASON_OFFSET;
    if (is_certificate_alert(alert))
        return std::string("the other side refuses our certificate: ") + ::SSL_alert_desc_string_long(alert);
    return openssl_error();
}

/// Peeking at the error queue is much faster than clearing it.
void clear_errors() {
    if (::ERR_peek_error() != 0) ::ERR_clear_error();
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
        // Java aborts a handshake with any other server name (RFC 6066, section 3).
        if (auto name = canonical_host(hosts.front()); is_strict_host_name(name))
            ::SSL_set_tlsext_host_name(connection, name.data());
    }
    if (checks_host()) hosts_ = std::move(hosts);
    if (auto* tickets = context_->ticket_cache()) tickets->offer(connection, hosts_);
}

Stream::~Stream() = default;

void Stream::use_descriptor(int socket) {
    auto* bio = socket_bio(socket).release();
    ::SSL_set_bio(connection_.get(), bio, bio);
}

void Stream::attach(int socket) {
    if (peer_) peer_->attach(socket);
}

void Stream::detach(int socket) {
    if (peer_) peer_->detach(socket);
}

const CertificateFacts* Stream::peer_certificate() const { return peer_ ? &peer_->facts() : nullptr; }

Stream::Progress Stream::handshake() {
    ::ERR_clear_error();
    if (::SSL_do_handshake(connection_.get()) == 1) {
        ticket_due_ = next_ticket_time(connection_.get());
        return check_peer();
    }
    if (last_error() == boost::asio::error::would_block)
        return SSL_want_write(connection_.get()) ? Progress::kWantsWrite : Progress::kWantsRead;
    // A server or proxy may fail on every ticket. One that just closes the connection is stopping, or busy.
    if (auto* tickets = context_->ticket_cache(); tickets != nullptr && !failure_.empty()) tickets->clear();
    return Progress::kFailed;
}

bool Stream::resumed() const { return ::SSL_session_reused(connection_.get()) == 1; }

/// After the handshake and not within it, so that it covers resumed sessions too.
Stream::Progress Stream::check_peer() {
    auto* certificate = ::SSL_get0_peer_certificate(connection_.get());
    if (certificate == nullptr && ::SSL_is_server(connection_.get()) == 1) return Progress::kDone;  // none is needed
    if (certificate == nullptr) {
        failure_ = "the server presented no certificate";
        return Progress::kFailed;
    }
    peer_subject_ = spellings_of_subject(certificate);
    peer_ = std::make_shared<VerifiedPeer>(connection_.get());
    failure_ = host_mismatch(std::exchange(hosts_, {}));
    if (failure_.empty()) return Progress::kDone;
    refused_certificate_ = RefusedCertificate::kTheirs;
    return Progress::kFailed;
}

bool Stream::checks_host() const {
    const auto& options = context_->options();
    return ::SSL_is_server(connection_.get()) == 1 ? options.checks_client_host : options.checks_server_host;
}

std::string Stream::host_mismatch(const std::vector<std::string>& hosts) const {
    auto* certificate = ::SSL_get0_peer_certificate(connection_.get());
    if (!checks_host() || certificate == nullptr || hosts.empty() || is_for_any_host(certificate, hosts)) return {};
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
    if (refused_certificate_ == RefusedCertificate::kNone) refused_certificate_ = refusal_on(connection_.get());
    if (failure_.empty()) failure_ = protocol_failure();
    return boost::asio::error::connection_reset;
}

/// A socket that is shut down still yields the bytes that it had received.
bool Stream::is_shut_out(boost::system::error_code& error) const {
    if (!peer_ || !peer_->is_shut_out()) return false;
    error = boost::asio::error::connection_reset;
    return true;
}

std::size_t Stream::read_some(std::span<char> buffer, boost::system::error_code& error) {
    if (is_shut_out(error)) return 0;
    std::size_t total = 0;
    error.clear();
    clear_errors();
    auto* socket = ::SSL_get_rbio(connection_.get());
    test_and_clear_drained(socket);
    while (total < buffer.size() && !error) {
        std::size_t size = 0;
        if (::SSL_read_ex(connection_.get(), buffer.data() + total, buffer.size() - total, &size) != 1) {
            error = last_error();
            break;
        }
        total += size;
        // Saves a system call that would only return EAGAIN.
        if (::SSL_has_pending(connection_.get()) == 0 && test_and_clear_drained(socket))
            error = boost::asio::error::would_block;
    }
    more_ = total != 0 && error != boost::asio::error::would_block;
    if (total != 0) error.clear();  // the next call returns it again
    return total;
}

std::size_t Stream::write_some(std::string_view bytes, boost::system::error_code& error) {
    if (is_shut_out(error)) return 0;
    if (std::chrono::steady_clock::now() >= ticket_due_ && refresh_ticket(connection_.get()))
        ticket_due_ = next_ticket_time(connection_.get());
    std::size_t size = 0;
    error.clear();
    clear_errors();
    if (::SSL_write_ex(connection_.get(), bytes.data(), bytes.size(), &size) != 1) error = last_error();
    return size;
}

std::size_t Stream::write_some_split(std::string_view bytes, boost::system::error_code& error) {
    if (bytes.size() <= 1) return write_some(bytes, error);
    auto* socket = ::SSL_get_wbio(connection_.get());
    expect_more_writes(socket, true);
    const auto size = write_some(bytes.substr(0, bytes.size() - 1), error);
    expect_more_writes(socket, false);
    return size;
}

void Stream::finish() {
    ::ERR_clear_error();
    ::SSL_shutdown(connection_.get());  // best effort; the peer's close_notify is not awaited
}

}  // namespace zabd::tls
