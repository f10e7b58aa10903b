#include "net/peer_links.hpp"

#include "base/assert.hpp"
#include "base/host_port.hpp"
#include "base/text.hpp"
#include "net/listener.hpp"
#include "net/peer_election.hpp"
#include "net/peer_login.hpp"
#include "net/peer_quorum.hpp"
#include "net/peer_timer.hpp"
#include "tls/endpoint.hpp"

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
    all.reserve(peers.size());
    for (const auto& peer : peers) all.push_back(peer.host);
    return all;
}

struct PeerLinks::Impl : std::enable_shared_from_this<Impl> {
    Impl(boost::asio::io_context& io_context, PeerLinksOptions peer_options, PeerEvents& peer_events)
        : io(io_context),
          options(std::move(peer_options)),
          events(peer_events),
          election(
              io, options, known, events, [this] { schedule_turn(); },
              [this] { return election_listener && election_listener->listens() && quorum_listener->listens(); }),
          quorum(io, options, known, events, [this] { schedule_turn(); }) {}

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

    /// `to` is the election or the quorum port.
    void accept(const Accepted& accepted, auto& to) {
        const auto& tls = options.tls;
        if (tls.endpoint == nullptr) return check_login(accepted, to);
        if (shaking_hands.size() == options.incoming_max) {  // else silent connections could keep all members out
            ::shutdown(shaking_hands.front(), SHUT_RDWR);
            shaking_hands.pop_front();
        }
        shaking_hands.push_back(accepted.descriptor);
        tls::HandshakeOptions wanted{
            .timeout = options.hello_timeout, .plain_too = tls.accepts_plain, .hosts = options.hosts()};
        tls.endpoint->accept(accepted.descriptor, std::move(wanted),
                             [weak = weak_from_this(), &io = io, accepted, &to](const tls::Handshake& handshake) {
                                 boost::asio::post(io, [weak, accepted, &to, handshake] {
                                     const auto self = weak.lock();
                                     if (!self) return static_cast<void>(::close(accepted.descriptor));
                                     self->on_handshake(accepted, handshake, to);
                                 });
                             });
    }

    void on_handshake(Accepted accepted, const tls::Handshake& handshake, auto& to) {
        std::erase(shaking_hands, accepted.descriptor);
        accepted.tls = handshake.stream;
        if (handshake.plain || handshake.stream) return check_login(accepted, to);
        ::close(accepted.descriptor);
        if (!handshake.error.empty()) warn(accepted, "TLS: " + printable(handshake.error));
    }

    template <class Port>
    void check_login(const Accepted& accepted, Port& to) {
        if (options.sasl.check == nullptr) return to.accept(accepted);
        if (logins.size() == options.incoming_max) logins.pop_front();
        const auto login = logins.emplace(logins.end());
        *login = std::make_unique<PeerLogin>(io, options, accepted,
                                             [this, login, accepted, &to](const Result<Accepted>& checked) {
                                                 logins.erase(login);
                                                 if (checked) return to.accept(*checked);
                                                 if (!checked.error().where.empty())
                                                     warn(accepted, "SASL: " + checked.error().where);
                                             });
        (*login)->check(std::is_same_v<Port, PeerElection>);
    }

    void warn(const Accepted& accepted, const std::string& why) {
        events.on_peer_warning({.kind = PeerWarning::Kind::kHandshake,
                                .about = accepted.address,
                                .text = "refused a connection of another server from " +
                                        host_port_text(accepted.address, accepted.port) + ": " + why});
    }

    [[nodiscard]] PeerAddress own_address() const {
        const auto own = std::ranges::find(options.peers, options.self, &PeerAddress::server);
        ZABD_ASSERT(own != options.peers.end());
        return *own;
    }

    Result<void> listen() {
        const auto own = own_address();
        const auto open = [&](std::uint16_t port, auto& to) {
            return Listener::open_patiently(io, options.listen_on_all ? std::string() : own.host, port, -1,
                                            [this, &to](const Accepted& accepted) { accept(accepted, to); });
        };
        auto for_election = open(own.election_port, election);
        if (!for_election) return std::unexpected(for_election.error());
        auto for_quorum = open(own.quorum_port, quorum);
        if (!for_quorum) return std::unexpected(for_quorum.error());
        election_listener = std::move(*for_election);
        quorum_listener = std::move(*for_quorum);
        return {};
    }

    void listen_anew() {
        election_listener.reset();
        quorum_listener.reset();
        listen_timer.stop();
        const auto listening = listen();
        listen_error = listening ? "" : listening.error().where;
        if (!listening) listen_timer.start(options.redial_max, [this] { listen_anew(); });
    }

    [[nodiscard]] std::string obstacle() const {
        for (const auto* listener : {election_listener.get(), quorum_listener.get()})
            if (listener != nullptr && !listener->obstacle().empty()) return listener->obstacle();
        return listen_error;
    }

    void flush() {
        election.flush();
        quorum.flush();
    }

    boost::asio::io_context& io;
    PeerLinksOptions options;
    PeerEvents& events;
    KnownAddresses known;
    bool turn_scheduled = false;
    std::deque<int> shaking_hands;                 // sockets of incoming connections, oldest first
    std::list<std::unique_ptr<PeerLogin>> logins;  // of incoming connections, oldest first
    PeerElection election;
    PeerQuorum quorum;
    std::unique_ptr<Listener> election_listener;
    std::unique_ptr<Listener> quorum_listener;
    PeerTimer listen_timer{io};
    std::string listen_error;
};

PeerLinks::PeerLinks(boost::asio::io_context& io, PeerLinksOptions options, PeerEvents& events)
    : impl_(std::make_shared<Impl>(io, std::move(options), events)) {}

PeerLinks::~PeerLinks() = default;

Result<void> PeerLinks::listen() { return impl_->listen(); }

void PeerLinks::set_peers(std::vector<PeerAddress> peers) {
    const auto own = impl_->own_address();
    impl_->options.peers = std::move(peers);
    impl_->election.follow_options();
    if (own != impl_->own_address()) impl_->listen_anew();
}

std::string PeerLinks::obstacle() const { return impl_->obstacle(); }

void PeerLinks::send_election(ServerId to, std::string_view payload) { impl_->election.send(to, payload); }

void PeerLinks::offer_election(ServerId to, std::string_view payload) { impl_->election.offer(to, payload); }

void PeerLinks::dial_leader(ServerId leader) { impl_->quorum.dial(leader); }

void PeerLinks::send(LinkId link, std::string_view bytes) { impl_->quorum.send(link, bytes); }

bool PeerLinks::exposed(LinkId link) const { return impl_->options.tls.dials && !impl_->quorum.encrypted(link); }

void PeerLinks::close(LinkId link) { impl_->quorum.close(link); }

void PeerLinks::send_stream(LinkId link, std::function<StreamPull(std::string& chunk)> pull,
                            std::function<void()> done) {
    impl_->quorum.send_stream(link, std::move(pull), std::move(done));
}

void PeerLinks::resume_stream(LinkId link) { impl_->quorum.resume_stream(link); }

void PeerLinks::flush() { impl_->flush(); }

}  // namespace zabd::net
