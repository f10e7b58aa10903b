#include "net/peer_links.hpp"

#include "base/assert.hpp"
#include "base/host_port.hpp"
#include "base/text.hpp"
#include "net/listener.hpp"
#include "net/observer_relays.hpp"
#include "net/peer_authentication.hpp"
#include "net/peer_election.hpp"
#include "net/peer_listeners.hpp"
#include "net/peer_quorum.hpp"
#include "net/tls/endpoint.hpp"
#include "net/tls/stream.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <deque>
#include <list>
#include <utility>

namespace zabd::net {

std::vector<std::string> PeerLinksOptions::hosts() const {
    std::vector<std::string> all;
    for (const auto& peer : peers)
        for (const auto& endpoint : peer.quorum) all.push_back(endpoint.host);
    return all;
}

bool PeerLinksOptions::lists(std::optional<ServerId> server) const {
    return server && std::ranges::count(peers, *server, &PeerAddress::server) != 0;
}

struct PeerLinks::Impl : std::enable_shared_from_this<Impl> {
    Impl(boost::asio::io_context& io_context, PeerLinksOptions peer_options, PeerEvents& peer_events)
        : io(io_context),
          options(std::move(peer_options)),
          events(peer_events),
          election(
              io, options, known, events, [this] { schedule_turn(); },
              [this](bool asked) { return listeners.reachable() || (asked && listeners.listens_at_former_address()); }),
          quorum(
              io, options, known, events, [this] { schedule_turn(); },
              [this] {
                  if (!std::exchange(turn_scheduled, true)) turn();
              }),
          relays(io, options, known, events),
          listeners(io, options, events, [this](PeerPort port, const Accepted& accepted) { accept(accepted, port); }) {}

    void schedule_turn() {
        if (std::exchange(turn_scheduled, true)) return;
        boost::asio::post(io, [weak = weak_from_this()] {
            if (const auto self = weak.lock()) self->turn();
        });
    }

    void turn() {
        quorum.turn();
        events.on_turn_end();
        turn_scheduled = false;
        flush();
    }

    void accept(const Accepted& accepted, PeerPort to) {
        const auto& tls = options.tls;
        if (tls.endpoint == nullptr) return check_login(accepted, to);
        if (handshakes.size() == options.incoming_max) {  // else silent connections could keep all members out
            ::shutdown(handshakes.front(), SHUT_RDWR);
            handshakes.pop_front();
        }
        handshakes.push_back(accepted.descriptor);
        tls::HandshakeOptions wanted{.timeout = options.hello_timeout, .plain_too = tls.accepts_plain};
        tls.endpoint->accept(accepted.descriptor, std::move(wanted),
                             [weak = weak_from_this(), &io = io, accepted, to](const tls::Handshake& handshake) {
                                 boost::asio::post(io, [weak, accepted, to, handshake] {
                                     const auto self = weak.lock();
                                     if (!self) {
                                         ::close(accepted.descriptor);
                                         return;
                                     }
                                     self->on_handshake(accepted, handshake, to);
                                 });
                             });
    }

    void on_handshake(Accepted accepted, const tls::Handshake& handshake, PeerPort to) {
        std::erase(handshakes, accepted.descriptor);
        accepted.tls = handshake.stream;
        const auto error = accepted.tls ? accepted.tls->host_mismatch(options.hosts()) : handshake.error;
        accepted.stranger = accepted.tls && !error.empty();
        const auto* advice = accepted.stranger ? ". That is normal for a server that is not a member yet, or no "
                                                 "longer. A member needs a certificate for the host in its line"
                                               : "";
        if (!error.empty()) warn(accepted, "TLS: " + printable(error) + advice);
        if (accepted.stranger ? to == PeerPort::kElection : handshake.plain || accepted.tls)
            return check_login(accepted, to);
        ::close(accepted.descriptor);
    }

    void check_login(const Accepted& accepted, PeerPort to) {
        if (options.sasl.check == nullptr) return admit(accepted, to);
        if (logins.size() == options.incoming_max) logins.pop_front();
        const auto login = logins.emplace(logins.end());
        *login = std::make_unique<PeerAuthentication>(io, options, accepted,
                                                      [this, login, accepted, to](const Result<Accepted>& checked) {
                                                          logins.erase(login);
                                                          if (checked) return admit(*checked, to);
                                                          if (!checked.error().where.empty())
                                                              warn(accepted, "SASL: " + checked.error().where);
                                                      });
        (*login)->check(to == PeerPort::kElection);
    }

    void admit(const Accepted& accepted, PeerPort to) {
        if (to == PeerPort::kElection) return election.accept(accepted);
        ZABD_ASSERT(!accepted.stranger);
        const auto* leader = quorum.leader();
        if (to == PeerPort::kQuorum || leader == nullptr) return quorum.accept(accepted);
        relays.accept(accepted, *leader);
    }

    void warn(const Accepted& accepted, const std::string& why) {
        events.on_peer_warning({.kind = PeerWarning::Kind::kHandshake,
                                .about = accepted.address,
                                .text = "refused a connection of another server from " +
                                        host_port_text(accepted.address, accepted.port) + ": " + why});
    }

    void flush() {
        election.flush();
        quorum.flush();
        if (quorum.leader() == nullptr) relays.close_all();
    }

    boost::asio::io_context& io;
    PeerLinksOptions options;
    PeerEvents& events;
    KnownAddresses known;
    bool turn_scheduled = false;
    std::deque<int> handshakes;                             // sockets of incoming connections, oldest first
    std::list<std::unique_ptr<PeerAuthentication>> logins;  // of incoming connections, oldest first
    PeerElection election;
    PeerQuorum quorum;
    ObserverRelays relays;
    PeerListeners listeners;
};

PeerLinks::PeerLinks(boost::asio::io_context& io, PeerLinksOptions options, PeerEvents& events)
    : impl_(std::make_shared<Impl>(io, std::move(options), events)) {}

PeerLinks::~PeerLinks() = default;

Result<void> PeerLinks::listen() { return impl_->listeners.apply_options(); }

void PeerLinks::set_peers(std::vector<PeerAddress> peers) {
    impl_->options.peers = std::move(peers);
    impl_->election.apply_options();
    (void)impl_->listeners.apply_options();  // listen_error() has the error
}

std::string PeerLinks::listen_error() const { return impl_->listeners.listen_error(); }

void PeerLinks::send_election(ServerId to, std::string_view payload) { impl_->election.send(to, payload); }

void PeerLinks::offer_election(ServerId to, std::string_view payload) { impl_->election.offer(to, payload); }

void PeerLinks::answer_stranger(ServerId to, std::string_view payload) { impl_->election.answer_stranger(to, payload); }

bool PeerLinks::post_election(ServerId to, std::string_view payload) { return impl_->election.post(to, payload); }

void PeerLinks::disown(ServerId peer) { impl_->election.disown(peer); }

bool PeerLinks::is_verified_member(ServerId peer) const { return impl_->election.is_verified_member(peer); }

void PeerLinks::dial_leader(ServerId leader) { impl_->quorum.dial(leader); }

void PeerLinks::keep_standby(ServerId server) { impl_->quorum.keep_standby(server); }

void PeerLinks::send(LinkId link, std::string_view bytes) { impl_->quorum.send(link, bytes); }

bool PeerLinks::exposed(LinkId link) const { return impl_->options.tls.dials && !impl_->quorum.encrypted(link); }

void PeerLinks::close(LinkId link) { impl_->quorum.close(link); }

void PeerLinks::hold_input(LinkId link, bool held) { impl_->quorum.hold_input(link, held); }

void PeerLinks::send_stream(LinkId link, std::function<StreamPull(std::string& chunk)> pull,
                            std::function<void()> done) {
    impl_->quorum.send_stream(link, std::move(pull), std::move(done));
}

void PeerLinks::await_drained(LinkId link) { impl_->quorum.await_drained(link); }

void PeerLinks::resume_stream(LinkId link) { impl_->quorum.resume_stream(link); }

void PeerLinks::cork() { impl_->quorum.set_corked(true); }

void PeerLinks::flush() {
    impl_->quorum.set_corked(false);
    impl_->flush();
}

}  // namespace zabd::net
