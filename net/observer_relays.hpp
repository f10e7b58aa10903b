// Passes the links of ZooKeeper's observers on to the leader.
//
// Purpose   With observerMasterPort such an observer dials only that port of the voters, and a ZooKeeper leader does not
//           open it. The observer says there what it would say to a leader, so a follower only has to pass bytes on.
// Security  TLS and the login end here, and the leader is dialled with this server's own. So only a link that begins
//           as a ZooKeeper observer's is passed on: no leader counts it, or sends it the key of session passwords.
// Bounds    One side is not read while congested_bytes wait for the other. There are as many relays as links on the
//           quorum port, and an observer has hello_timeout for its first packet.
// Threads   Everything runs on the thread of the io_context.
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
