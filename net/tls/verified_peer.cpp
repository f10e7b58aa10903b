#include "net/tls/verified_peer.hpp"

#include "net/tls/certificate.hpp"
#include "net/tls/resumption.hpp"

#include <sys/socket.h>

namespace zabd::tls {

VerifiedPeer::VerifiedPeer(const SSL* connection) {
    if (::SSL_session_reused(connection) == 1) {
        auto* session = ::SSL_get_session(connection);
        chain_ = shared_certificates(stored_intermediates(session).get());
        chain_.insert(chain_.begin(), shared(::SSL_SESSION_get0_peer(session)));
    } else {
        chain_ = shared_certificates(::SSL_get0_verified_chain(connection));
    }
    facts_ = facts_of(::SSL_get0_peer_certificate(connection));
}

void VerifiedPeer::attach(int socket) {
    const std::lock_guard lock(mutex_);
    socket_ = socket;
    if (shut_out_) ::shutdown(socket_, SHUT_RDWR);
}

void VerifiedPeer::detach(int socket) {
    const std::lock_guard lock(mutex_);
    if (socket_ == socket) socket_ = -1;
}

void VerifiedPeer::shut_out() {
    const std::lock_guard lock(mutex_);
    shut_out_ = true;
    if (socket_ >= 0) ::shutdown(socket_, SHUT_RDWR);
}

}  // namespace zabd::tls
