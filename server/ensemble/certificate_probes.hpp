// Tries a new TLS handshake with other members every few seconds. Open links outlive a change of certificates or trust
// stores, so without this a mistake would show only at the next election.
//
// A probe dials the election port, sends no hello, and waits for the peer to close: in TLS 1.3, the verdict on the
// client's certificate follows the handshake. Every release of zabd drops such a connection without touching its links.
//
// Threads   the core thread only.
#pragma once

#include "net/peer_dial.hpp"
#include "net/timer.hpp"
#include "wire/health_record.hpp"

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace zabd::server {

/// The health warning for the outcome of a probe. Empty: no certificate was refused.
[[nodiscard]] std::string certificate_probe_warning(ServerId peer, tls::RefusedCertificate refused);

class CertificateProbes {
public:
    /// Whether to probe this member now. ZooKeeper would log each probe as an error.
    using IsProbed = std::function<bool(ServerId)>;

    /// Does nothing unless this server dials with TLS.
    CertificateProbes(boost::asio::io_context& io, const net::PeerTls& tls, IsProbed is_probed);
    ~CertificateProbes();

    void set_members(std::vector<net::PeerAddress> members) { members_ = std::move(members); }
    void stop();
    void add_warnings(wire::HealthRecord& record) const;

private:
    class Probe;

    void begin_round();
    void on_result(ServerId peer, tls::RefusedCertificate refused, const std::string& error);

    boost::asio::io_context& io_;
    const net::PeerTls tls_;
    const IsProbed is_probed_;
    std::vector<net::PeerAddress> members_;
    net::KnownAddresses known_;
    std::map<ServerId, std::unique_ptr<Probe>> probes_;  // of this round
    std::map<ServerId, std::string> warnings_;           // empty: the last probe found nothing
    net::Timer timer_;
};

}  // namespace zabd::server
