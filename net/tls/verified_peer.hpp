// The other end of a connection, after the handshake has verified its certificate. The stream and its endpoint share
// it, so that the endpoint can end the connection after a revocation, whichever thread and owner has the socket.
// Internal to net/tls.
//
// Threads   Thread-safe.
#pragma once

#include "net/tls/certificate_facts.hpp"
#include "net/tls/openssl.hpp"

#include <atomic>
#include <mutex>
#include <span>
#include <vector>

namespace zabd::tls {

class VerifiedPeer {
public:
    /// The connection has a peer's certificate. It may have been resumed.
    explicit VerifiedPeer(const SSL* connection);

    [[nodiscard]] const CertificateFacts& facts() const { return facts_; }
    /// The peer's certificate, and then its CAs.
    [[nodiscard]] std::span<const Certificate> chain() const { return chain_; }

    /// See Stream.
    void attach(int socket);
    void detach(int socket);

    /// Shuts the socket down, now or when it is attached. That wakes its owner.
    void shut_out();
    [[nodiscard]] bool is_shut_out() const { return shut_out_; }

private:
    std::vector<Certificate> chain_;
    CertificateFacts facts_;
    std::atomic<bool> shut_out_ = false;
    std::mutex mutex_;  // keeps the owner from closing socket_ while it is shut down
    int socket_ = -1;
};

}  // namespace zabd::tls
