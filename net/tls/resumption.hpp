// Session resumption with tickets (RFC 5077, RFC 8446), for servers and clients. Internal to net/tls.
//
// - A ticket only replaces the proof that the peer has its private key. Each side verifies the certificates of the
//   original handshake again. If that fails, it falls back to a full handshake, which reports the reason.
// - Only a connection with a full handshake yields tickets. Otherwise a stolen or forged ticket could be traded for new
//   ones for ever.
// - Connections outlast tickets by weeks. With TLS 1.3 the server sends new ones while the connection is open.
//
// Threads   Thread-safe.
#pragma once

#include "net/tls/openssl.hpp"

#include <chrono>
#include <deque>
#include <mutex>
#include <span>
#include <string>

namespace zabd::tls {

/// Makes a server issue tickets with the keys of its Context. Call it after the ciphers and the verify mode are set.
void issue_tickets(SSL_CTX* context);
/// The CAs that the client sent in its full handshake, without the root. Empty at a client.
[[nodiscard]] Chain stored_intermediates(SSL_SESSION* session);

/// When the connection, which has just been sent a ticket, needs the next one; max(): never.
[[nodiscard]] std::chrono::steady_clock::time_point next_ticket_time(const SSL* connection);
/// Makes the next write begin with a new ticket. Returns false if the caller must retry later.
[[nodiscard]] bool refresh_ticket(SSL* connection);

/// A client's tickets: the newest one for each of the last few server certificates.
class TicketCache {
public:
    /// Collects the tickets of the context's connections.
    explicit TicketCache(SSL_CTX* context);

    /// Offers the newest ticket of a server whose certificate this connection would accept. No `hosts`: for any.
    void offer(SSL* connection, std::span<const std::string> hosts);
    void clear();

private:
    using Session = Owned<SSL_SESSION, SSL_SESSION_free>;
    struct Ticket {
        Session session;
        Chain chain;
        std::chrono::system_clock::time_point expires;
    };
    void keep(const SSL* connection, SSL_SESSION* session);

    std::mutex mutex_;
    std::deque<Ticket> tickets_;  // newest first
};

}  // namespace zabd::tls
