#include "server/ensemble/certificate_probes.hpp"

#include "base/text.hpp"
#include "net/peer_socket.hpp"
#include "net/tls/stream.hpp"
#include "server/system/server_log.hpp"
#include "zab/membership.hpp"

#include <sys/socket.h>

#include <chrono>
#include <optional>
#include <utility>

namespace zabd::server {
namespace {

constexpr std::chrono::seconds kCertificateProbeInterval{10};
constexpr std::chrono::seconds kCertificateProbeTimeout{5};

}  // namespace

std::string certificate_probe_warning(ServerId peer, tls::RefusedCertificate refused) {
    const auto name = zab::server_name(peer);
    if (refused == tls::RefusedCertificate::kTheirs)
        return "it refuses the quorum certificate of " + name +
               ", so the next election may fail. See its log, and correct its trust store or that certificate";
    if (refused == tls::RefusedCertificate::kOurs)
        return name + " refuses its quorum certificate, so the next election may fail. Check the trust store of " +
               name;
    return {};
}

class CertificateProbes::Probe final : public net::PeerSocketEvents {
public:
    Probe(CertificateProbes& owner, const net::PeerAddress& peer)
        : owner_(owner),
          peer_(peer.server),
          dial_(owner.io_, owner.known_, peer.election, kCertificateProbeTimeout, owner.tls_,
                [this](const net::DialOutcome& outcome) { on_dialled(outcome); }) {}

private:
    void on_dialled(const net::DialOutcome& outcome) {
        if (outcome.socket.descriptor < 0) return owner_.on_result(peer_, outcome.refused_certificate, outcome.error);
        stream_ = outcome.socket.tls;
        ::shutdown(outcome.socket.descriptor, SHUT_WR);
        socket_.emplace(owner_.io_, outcome.socket, *this);
    }
    void on_bytes(std::string_view) override {}
    void on_writable() override {}
    void on_lost() override {
        owner_.on_result(peer_, stream_->refused_certificate(), printable(stream_->failure()));
        socket_.reset();
    }

    CertificateProbes& owner_;
    const ServerId peer_;
    net::PeerDial dial_;
    std::shared_ptr<const tls::Stream> stream_;
    std::optional<net::PeerSocket> socket_;
};

CertificateProbes::CertificateProbes(boost::asio::io_context& io, const net::PeerTls& tls, IsProbed is_probed)
    : io_(io), tls_(tls), is_probed_(std::move(is_probed)), timer_(io) {
    if (tls_.dials) begin_round();
}

CertificateProbes::~CertificateProbes() = default;

void CertificateProbes::stop() {
    timer_.stop();
    probes_.clear();
}

void CertificateProbes::add_warnings(wire::HealthRecord& record) const {
    for (const auto& [peer, text] : warnings_)
        if (!text.empty()) record.warnings.push_back({wire::WarningKind::kCertificate, text});
}

void CertificateProbes::begin_round() {
    probes_.clear();
    for (const auto& member : members_) {
        // The warning must outlast the link, which the refusal keeps from coming back.
        if (is_probed_(member.server) || !warnings_[member.server].empty())
            probes_[member.server] = std::make_unique<Probe>(*this, member);
    }
    std::erase_if(warnings_, [&](const auto& entry) { return !probes_.contains(entry.first); });
    timer_.start(kCertificateProbeInterval, [this] { begin_round(); });
}

void CertificateProbes::on_result(ServerId peer, tls::RefusedCertificate refused, const std::string& error) {
    const auto warning = certificate_probe_warning(peer, refused);
    if (std::exchange(warnings_[peer], warning) != warning && !warning.empty())
        log_warning("a new connection to {} would fail: {}", zab::server_name(peer), error);
}

}  // namespace zabd::server
