// One attempt to connect to a server: resolves its host names, then tries its addresses, each with a short head start
// before the next one is tried as well.
//
// Host names are resolved for every attempt, and again every second while no address answers, because a server may have
// moved. If that fails in any way, the last good answer is used (net/dns/lookup.hpp), so an ensemble does not depend on
// a working DNS server. DNS may name the old address for half a minute after a server has moved, so the address from
// which the server has dialled us is tried too, as the last one.
//
// Threads   Everything runs on the io_context's thread.
// Bounds    The whole attempt ends within the timeout.
#pragma once

#include "net/listener.hpp"
#include "net/peer_links.hpp"
#include "net/tls/refused_certificate.hpp"

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace zabd::net {

struct DialOutcome {
    Accepted socket;       // descriptor -1: no connection; otherwise the receiver owns the descriptor
    bool refused = false;  // connection refused: the host is up, but its server does not listen yet
    std::string error{};   // why there is no connection: names the address or the host name
    tls::RefusedCertificate refused_certificate{};
};

/// The warning to report for an outcome without a connection.
[[nodiscard]] PeerWarning unreachable(ServerId server, const DialOutcome& outcome);

/// What connections have shown, beyond DNS. Addresses are text.
struct KnownAddresses {
    std::map<std::string, std::string> dialled_from{};  // where the server on this host dialled us from
    struct Mistake {
        std::string address;
        std::chrono::steady_clock::time_point until;
    };
    std::map<wire::Endpoint, Mistake> mistaken{};  // where another server has answered. Such an address is not tried
};

class PeerDial {
public:
    using OnDone = std::function<void(const DialOutcome& outcome)>;

    /// `done` is called once, never from within the constructor. Destroying the object cancels the attempt without a
    /// call. `known` must outlive the object. With `tls`, the server must present a certificate for the host that was
    /// connected to. `targets` must not be empty.
    PeerDial(boost::asio::io_context& io, KnownAddresses& known, std::vector<wire::Endpoint> targets,
             std::chrono::milliseconds timeout, const PeerTls& tls, OnDone done);
    ~PeerDial();

    /// Makes the attempt also send `hello` and authenticate with SASL. Call it right after construction. `options` must
    /// outlive the object.
    void log_in(const PeerLinksOptions& options, std::string hello);

private:
    struct Impl;
    std::shared_ptr<Impl> impl_;
};

}  // namespace zabd::net
