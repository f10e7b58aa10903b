// An idle connection to the quorum port of a server that may lead next. If it does, the failover skips the round trips
// of TCP, TLS and SASL.
//
// Rules     The connection is replaced every few seconds. So no firewall forgets it, the peer does not time it out, and
//           its credentials were checked recently. A failed attempt is not reported, and is repeated as seldom.
// Threads   Everything runs on the io_context's thread.
#pragma once

#include "net/listener.hpp"
#include "net/peer_dial.hpp"
#include "net/peer_links.hpp"
#include "net/timer.hpp"

#include <chrono>
#include <memory>
#include <optional>
#include <vector>

namespace zabd::net {

class StandbyLink {
public:
    /// The references must outlive this object.
    StandbyLink(boost::asio::io_context& io, const PeerLinksOptions& options, KnownAddresses& known)
        : io_(io), options_(options), known_(known), expiry_(io) {}
    StandbyLink(const StandbyLink&) = delete;
    ~StandbyLink() { replace(std::nullopt); }

    /// Connects if that is due. Without another call, the connection closes after PeerLinksOptions::standby_lifetime.
    void keep(const PeerAddress& peer);
    /// The caller owns the descriptor. nullopt: there is no open connection to that address.
    [[nodiscard]] std::optional<Accepted> take(const PeerAddress& peer);

private:
    void drop_if_stale(const PeerAddress& peer);
    void drop();
    void replace(std::optional<Accepted> socket);

    boost::asio::io_context& io_;
    const PeerLinksOptions& options_;
    KnownAddresses& known_;
    std::vector<wire::Endpoint> targets_;
    std::optional<Accepted> socket_;
    std::unique_ptr<PeerDial> dialling_;
    std::chrono::steady_clock::time_point dial_at_{};
    Timer expiry_;
};

}  // namespace zabd::net
