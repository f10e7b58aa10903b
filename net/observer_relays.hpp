// Proxies the connections of ZooKeeper observers to the leader.
//
// Why       With observerMasterPort, a ZooKeeper observer connects only to that port of the voters, and a ZooKeeper
//           leader does not open it. The protocol is that of the quorum port, so a follower only has to forward bytes.
// Bounds    Backpressure: one side is not read while congested_bytes are queued for the other. The connection limit is
//           the same as on the quorum port. An observer must send its first packet within hello_timeout.
// Threads   Everything runs on the thread of the io_context.
//
// TLS and SASL terminate here, and the relay connects to the leader with this server's credentials. So it forwards only
// connections that begin like a ZooKeeper observer's: a leader never counts those in a quorum, or sends them the key of
// session passwords.
#pragma once

#include "net/listener.hpp"
#include "net/peer_dial.hpp"
#include "net/peer_links.hpp"

#include <list>
#include <memory>

namespace zabd::net {

class ObserverRelays {
public:
    /// All references must outlive this object.
    ObserverRelays(boost::asio::io_context& io, const PeerLinksOptions& options, KnownAddresses& known,
                   PeerEvents& events);
    ~ObserverRelays();

    void accept(const Accepted& observer, const PeerAddress& leader);
    void close_all();

private:
    class Relay;

    boost::asio::io_context& io_;
    const PeerLinksOptions& options_;
    KnownAddresses& known_;
    PeerEvents& events_;
    std::list<std::unique_ptr<Relay>> relays_;
};

}  // namespace zabd::net
