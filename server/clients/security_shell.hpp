// TLS and SASL of a running server: owns their threads, and checks clients' SASL tokens for the core.
//
// Threads   the core thread only.
#pragma once

#include "config/config.hpp"
#include "core/outputs.hpp"
#include "net/peer_links.hpp"
#include "net/sasl_worker.hpp"
#include "net/tls/endpoint.hpp"
#include "net/tls/ticket_keys.hpp"
#include "server/feed/core_feed.hpp"
#include "server/feed/credential_board.hpp"
#include "server/feed/server_stats.hpp"
#include "server/monitor/rate_limited_log.hpp"

#include <memory>
#include <unordered_map>

namespace zabd::server {

/// Whether the keytabs for clients and members can be used.
[[nodiscard]] Result<void> check_sasl(const config::SaslConfig& sasl);

class SecurityShell {
public:
    /// All arguments must outlive the object.
    SecurityShell(boost::asio::io_context& io, const config::Config& config, CoreFeed& feed, RateLimitedLog& log);

    Result<void> open(const std::shared_ptr<const CredentialBoard>& credentials);
    /// Call it when the own server line may have changed: new certificates must name its hosts.
    void update_member_hosts();

    /// Null: no TLS for clients.
    [[nodiscard]] tls::Endpoint* client_tls() const { return client_tls_.get(); }
    /// Of the client ports. Null: no session resumption.
    [[nodiscard]] tls::TicketKeys* ticket_keys() const { return client_tls_ ? client_tls_->ticket_keys() : nullptr; }
    /// Options with nothing but TLS and SASL set.
    [[nodiscard]] net::PeerLinksOptions for_peers();

    void execute(core::CheckSaslToken& check);
    void on_closed(ConnectionId connection) { logins_.erase(connection); }
    void add_stats(ServerStats& stats) const;

private:
    void on_step(ConnectionId connection, const std::string& address, const Result<sasl::Step>& step);

    const config::Config& config_;
    CoreFeed& feed_;
    RateLimitedLog& log_;
    std::unique_ptr<tls::Endpoint> client_tls_;
    std::unique_ptr<tls::Endpoint> quorum_tls_;
    // Separate threads, so that neither a burst of clients nor an unresponsive KDC blocks the authentication of
    // members.
    net::SaslWorker client_checks_;
    net::SaslWorker member_checks_;
    net::SaslWorker own_logins_;
    std::unordered_map<ConnectionId, std::shared_ptr<sasl::Exchange>> logins_;  // of clients, under way
};

}  // namespace zabd::server
