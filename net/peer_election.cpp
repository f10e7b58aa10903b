#include "net/peer_election.hpp"

#include "base/assert.hpp"
#include "base/config_number.hpp"
#include "base/host_port.hpp"
#include "base/text.hpp"
#include "net/peer_dial.hpp"
#include "net/peer_socket.hpp"
#include "net/timer.hpp"
#include "net/tls/stream.hpp"
#include "wire/election_packets.hpp"
#include "wire/frame.hpp"
#include "wire/jute.hpp"
#include "wire/server_lines.hpp"

#include <boost/asio/io_context.hpp>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <deque>
#include <list>
#include <map>
#include <optional>
#include <string>
#include <utility>

namespace zabd::net {
namespace {

namespace asio = boost::asio;
using std::chrono::milliseconds;
using Clock = std::chrono::steady_clock;

/// The election addresses in a hello. A wildcard address is replaced by `anywhere`, or skipped if that is empty.
std::vector<wire::Endpoint> endpoints_in(const wire::Hello& hello, const std::string& anywhere) {
    std::vector<wire::Endpoint> endpoints;
    for (const auto& address : hello.addresses) {
        const auto parts = split_host_port(address);
        if (!parts || parts->size() != 2 || parts->front() != printable(parts->front())) continue;
        const auto& host = wire::is_wildcard(parts->front()) ? anywhere : parts->front();
        const auto port = config_number(parts->back()).value_or(0);
        if (!host.empty() && port != 0 && std::in_range<std::uint16_t>(port) && endpoints.size() < wire::kAddressesMax)
            endpoints.push_back({host, static_cast<std::uint16_t>(port)});
    }
    return endpoints;
}

bool has_certificate(const Accepted& accepted) { return accepted.tls && !accepted.tls->peer_subject().empty(); }

}  // namespace

struct PeerElection::Impl {
    class CallbackRequest;
    class Peer;
    class Incoming;

    Impl(asio::io_context& io_context, const PeerLinksOptions& mesh_options, KnownAddresses& known_addresses,
         PeerEvents& mesh_events, std::function<void()> ask_for_turn, Reachable is_reachable);
    ~Impl();

    void apply_options();
    Peer& peer_at(const PeerAddress& address);
    void admit(const wire::Hello& received, const std::string& from);
    [[nodiscard]] Peer* peer_for(const wire::Hello& received, const std::string& from);
    [[nodiscard]] Peer* stranger_for(const wire::Hello& received, const Incoming& one);
    void accept(const Accepted& accepted);
    void on_hello(Incoming& incoming, const wire::Hello& hello, const std::string& rest);
    void drop(Incoming& incoming);
    /// If true, PeerAuthentication sends the hello before it authenticates.
    [[nodiscard]] bool logs_in() const { return options.sasl.login != nullptr; }

    asio::io_context& io;
    const PeerLinksOptions& options;
    KnownAddresses& known;
    PeerEvents& events;
    const std::function<void()> schedule_turn;
    const Reachable reachable;
    std::string hello;
    std::map<std::int64_t, std::unique_ptr<Peer>> peers;  // by server id; without this server
    std::map<std::int64_t, std::unique_ptr<Peer>> strangers;
    std::list<Incoming> incoming;  // oldest first
};

/// Asks a server with a larger id to dial back. With TLS the connection must stay until that has happened: there may
/// be unread input then, so that closing could cost the other server our hello.
class PeerElection::Impl::CallbackRequest final : public PeerSocketEvents {
public:
    CallbackRequest(const Impl& mesh, const Accepted& accepted) : socket_(mesh.io, accepted, *this) {
        if (!mesh.logs_in()) socket_.send(mesh.hello);
        socket_.flush();
    }

private:
    void on_bytes(std::string_view) override {}
    void on_writable() override {}
    void on_lost() override {}

    PeerSocket socket_;
};

/// The connection to one other server, including its attempts and the pauses between them.
class PeerElection::Impl::Peer final : public PeerSocketEvents {
public:
    Peer(Impl& mesh, const PeerAddress& address, bool stranger = false)
        : mesh_(mesh),
          address_(address),
          stranger_(stranger),
          we_have_larger_id_(mesh.options.self > address.server),
          splitter_(mesh.options.frame_bytes_max),
          pause_timer_(mesh.io),
          pause_(mesh.options.redial_min) {}

    void send(std::string_view payload) {
        next_message_ = std::string(payload);
        connect();
        if (link_) mesh_.schedule_turn();
    }
    void offer(std::string_view payload) {
        if (!link_ || next_message_ || link_->waiting_bytes() != 0) return;
        link_->send(wire::encoded(payload));
        link_->flush();
    }
    bool post(std::string_view payload);
    void adopt(std::unique_ptr<PeerSocket> link, bool verified, std::string_view bytes_after_hello);
    void call_back();
    /// Records the peer's source address as a fallback, because DNS may be stale.
    void note_address(const std::string& address);
    void disown();
    void flush();
    void move_to(const PeerAddress& address);
    [[nodiscard]] bool guest() const { return !mesh_.options.lists(address_.server); }
    [[nodiscard]] bool idle() const { return !link_ && !dial_; }
    [[nodiscard]] bool verified() const { return link_ && verified_; }

private:
    void connect();
    void on_dialled(const DialOutcome& outcome);
    void on_connected();
    void connect_later();
    void report(bool up);
    void drop_posted() {
        posted_.clear();
        posted_bytes_ = 0;
    }
    void handle_input(std::string_view bytes);

    void on_bytes(std::string_view bytes) override { handle_input(bytes); }
    void on_writable() override { mesh_.schedule_turn(); }
    void on_lost() override;

    Impl& mesh_;
    PeerAddress address_;
    const bool stranger_;
    const bool we_have_larger_id_;
    std::unique_ptr<CallbackRequest> callback_request_;
    std::unique_ptr<PeerSocket> link_;
    bool verified_ = false;        // the peer has presented a certificate on link_
    std::string dialled_address_;  // of link_, if we have dialled it
    Clock::time_point connected_at_;
    wire::FrameSplitter splitter_;
    std::unique_ptr<PeerDial> dial_;
    Timer pause_timer_;
    milliseconds pause_;                       // before the next attempt; doubles with each one
    std::optional<std::string> next_message_;  // the newest message that is not sent yet
    std::string last_sent_;                    // empty: a posted frame has followed it
    std::deque<std::string> posted_;           // for this connection
    std::size_t posted_bytes_ = 0;
    bool call_back_due_ = false;
};

/// An accepted connection whose hello is not complete, so its server is not known yet.
class PeerElection::Impl::Incoming final : public PeerSocketEvents {
public:
    Incoming(Impl& mesh, const Accepted& accepted)
        : mesh_(mesh),
          socket_(std::make_unique<PeerSocket>(mesh.io, accepted, *this)),
          address_(accepted.address),
          from_(host_port_text(accepted.address, accepted.port)),
          verified_(has_certificate(accepted)),
          stranger_(accepted.stranger),
          tls_(accepted.tls),
          deadline_(mesh.io) {
        deadline_.start(mesh.options.hello_timeout, [this] { mesh_.drop(*this); });
    }

    [[nodiscard]] std::unique_ptr<PeerSocket> release_socket() { return std::move(socket_); }
    [[nodiscard]] const std::string& address() const { return address_; }
    [[nodiscard]] bool verified() const { return verified_; }
    [[nodiscard]] bool stranger() const { return stranger_; }
    [[nodiscard]] const tls::Stream* tls() const { return tls_.get(); }
    /// `who` names what the connection claims to be, `why` the reason for refusing it.
    void warn(PeerWarning::Kind kind, const std::string& who, const std::string& why) const {
        mesh_.events.on_peer_warning(
            {.kind = kind, .about = address_, .text = "refused " + who + " from " + from_ + ": " + why});
    }

private:
    void on_bytes(std::string_view bytes) override;
    void on_writable() override {}
    void on_lost() override { mesh_.drop(*this); }

    Impl& mesh_;
    std::unique_ptr<PeerSocket> socket_;
    const std::string address_;
    const std::string from_;  // address and port
    const bool verified_;
    const bool stranger_;
    const std::shared_ptr<const tls::Stream> tls_;
    Timer deadline_;
    std::string bytes_;
};

void PeerElection::Impl::Incoming::on_bytes(std::string_view bytes) {
    bytes_.append(bytes);
    const auto outcome = wire::decode_hello(bytes_);
    if (outcome.kind == wire::HelloOutcome::Kind::kIncomplete) return;
    if (outcome.kind == wire::HelloOutcome::Kind::kWhole) {
        return mesh_.on_hello(*this, outcome.hello, bytes_.substr(outcome.bytes));
    }
    warn(PeerWarning::Kind::kNotAServer, "a connection to the election port",
         "it does not send what a ZooKeeper server sends");
    mesh_.drop(*this);
}

// --- one peer -------------------------------------------------------------------------------------------------------

void PeerElection::Impl::Peer::connect() {
    if (link_ || dial_ || pause_timer_.running() || (!next_message_ && !call_back_due_)) return;
    if (guest() && !std::exchange(call_back_due_, false)) return next_message_.reset();
    if (!mesh_.reachable(call_back_due_)) return connect_later();
    dial_ = std::make_unique<PeerDial>(mesh_.io, mesh_.known, address_.election, mesh_.options.election_dial_timeout,
                                       mesh_.options.tls, [this](const DialOutcome& outcome) { on_dialled(outcome); });
    if (mesh_.logs_in()) dial_->log_in(mesh_.options, mesh_.hello);
}

void PeerElection::Impl::Peer::on_dialled(const DialOutcome& outcome) {
    dial_.reset();
    // A member's address from a hello is used for one attempt only. Revert to the configured one.
    for (const auto& member : mesh_.options.peers)
        if (member.server == address_.server) address_ = member;
    const auto& accepted = outcome.socket;
    if (accepted.descriptor < 0) {
        connect_later();
        mesh_.events.on_peer_warning(unreachable(address_.server, outcome));
        return report(false);
    }
    if (!we_have_larger_id_) {
        auto asking = std::make_unique<CallbackRequest>(mesh_, accepted);
        if (accepted.tls) callback_request_ = std::move(asking);
        return pause_timer_.start(mesh_.options.callback_timeout, [this] {
            callback_request_.reset();
            connect();
            report(false);
        });
    }
    link_ = std::make_unique<PeerSocket>(mesh_.io, accepted, *this);
    verified_ = has_certificate(accepted);
    dialled_address_ = accepted.address;
    if (!mesh_.logs_in()) link_->send(mesh_.hello);
    link_->flush();  // in a packet of its own: some ZooKeeper releases expect the whole hello in one read
    on_connected();
}

void PeerElection::Impl::Peer::adopt(std::unique_ptr<PeerSocket> link, bool verified,
                                     std::string_view bytes_after_hello) {
    link_ = std::move(link);
    verified_ = verified;
    link_->set_events(*this);
    on_connected();
    if (!bytes_after_hello.empty()) handle_input(bytes_after_hello);
}

void PeerElection::Impl::Peer::call_back() {
    // Both servers dialled at the same time, and the peer has our connection or will have it soon. If it does not
    // arrive, the peer asks again.
    if (link_ && Clock::now() - connected_at_ < mesh_.options.callback_timeout) return;
    link_.reset();
    pause_timer_.stop();
    call_back_due_ = true;
    connect();
}

void PeerElection::Impl::Peer::move_to(const PeerAddress& address) {
    if (address.election == address_.election) return;
    address_ = address;
    dial_.reset();
    connect();
}

void PeerElection::Impl::Peer::note_address(const std::string& address) {
    if (guest()) return;
    auto& dialled_from = mesh_.known.dialled_from[address_.election.front().host];
    if (std::exchange(dialled_from, address) != address) dial_.reset();  // it may be waiting for the old address
    for (const auto& endpoints : {address_.election, address_.quorum})
        for (const auto& endpoint : endpoints)
            std::erase_if(mesh_.known.mistaken, [&](const auto& entry) {
                return entry.first == endpoint && entry.second.address == address;
            });
}

void PeerElection::Impl::Peer::disown() {
    if (link_) link_->disconnect();
    if (guest()) return;
    for (const auto& endpoints : {address_.election, address_.quorum})
        for (const auto& endpoint : endpoints)
            mesh_.known.mistaken[endpoint] = {dialled_address_, Clock::now() + mesh_.options.mistaken_pause};
}

void PeerElection::Impl::Peer::on_connected() {
    dial_.reset();
    callback_request_.reset();
    pause_timer_.stop();
    call_back_due_ = false;
    connected_at_ = Clock::now();
    splitter_ = wire::FrameSplitter(mesh_.options.frame_bytes_max);
    drop_posted();
    link_->enable_keep_alive();
    report(true);
}

void PeerElection::Impl::Peer::on_lost() {
    const bool cut_off = link_->waiting_bytes() != 0 && !last_sent_.empty();
    link_.reset();
    drop_posted();
    if (cut_off && !next_message_) next_message_ = last_sent_;
    connect_later();
    report(false);
}

void PeerElection::Impl::Peer::connect_later() {
    pause_timer_.start(pause_, [this] { connect(); });
    pause_ = std::min(2 * pause_, mesh_.options.redial_max);
}

void PeerElection::Impl::Peer::report(bool up) {
    mesh_.schedule_turn();
    if (!stranger_) mesh_.events.on_election_link(address_.server, up);
}

void PeerElection::Impl::Peer::handle_input(std::string_view bytes) {
    mesh_.schedule_turn();
    splitter_.feed(bytes);
    while (const auto frame = splitter_.next()) {
        if (frame->empty()) return link_->disconnect();
        pause_ = mesh_.options.redial_min;
        if (stranger_) {
            mesh_.events.on_stranger_frame(address_.server, *frame);
        } else {
            mesh_.events.on_election_frame(address_.server, *frame);
        }
    }
    if (splitter_.failed()) link_->disconnect();
}

bool PeerElection::Impl::Peer::post(std::string_view payload) {
    if (!link_ || posted_bytes_ + payload.size() > mesh_.options.posted_bytes_max) return false;
    posted_.emplace_back(payload);
    posted_bytes_ += payload.size();
    mesh_.schedule_turn();
    return true;
}

/// One posted frame in each turn, so that clients are served in between.
void PeerElection::Impl::Peer::flush() {
    if (!link_ || link_->waiting_bytes() != 0) return;
    if (next_message_) {
        last_sent_ = std::move(*next_message_);
        next_message_.reset();
        link_->send(wire::encoded(last_sent_));
    } else if (!posted_.empty()) {
        last_sent_.clear();
        link_->send(wire::encoded(posted_.front()));
        posted_bytes_ -= posted_.front().size();
        posted_.pop_front();
    } else {
        return;
    }
    link_->flush();
    if (!posted_.empty()) mesh_.schedule_turn();
}

// --- all peers ------------------------------------------------------------------------------------------------------

PeerElection::Impl::Impl(asio::io_context& io_context, const PeerLinksOptions& mesh_options,
                         KnownAddresses& known_addresses, PeerEvents& mesh_events, std::function<void()> ask_for_turn,
                         Reachable is_reachable)
    : io(io_context),
      options(mesh_options),
      known(known_addresses),
      events(mesh_events),
      schedule_turn(std::move(ask_for_turn)),
      reachable(std::move(is_reachable)) {
    apply_options();
}

/// Servers that have left stay as guests.
void PeerElection::Impl::apply_options() {
    strangers.clear();  // a stranger that has become a member reconnects
    for (const auto& address : options.peers) {
        const auto id = static_cast<std::int64_t>(address.server);
        if (address.server == options.self) {
            wire::Hello own{.server = id, .addresses = {}};
            for (const auto& [host, port] : address.election) own.addresses.push_back(host_port_text(host, port));
            hello = wire::encoded_hello(own);
        } else {
            peer_at(address).move_to(address);
        }
    }
    ZABD_ASSERT(!hello.empty());
}

PeerElection::Impl::Peer& PeerElection::Impl::peer_at(const PeerAddress& address) {
    auto& peer = peers[static_cast<std::int64_t>(address.server)];
    if (!peer) peer = std::make_unique<Peer>(*this, address);
    return *peer;
}

/// The sender is a guest, or may have moved in a reconfiguration that this server has missed.
void PeerElection::Impl::admit(const wire::Hello& received, const std::string& from) {
    const auto server = server_id(received.server);
    if (!server) return;
    const bool member = options.lists(server);
    if (member && !options.reconfigurable) return;
    const PeerAddress address{.server = *server, .election = endpoints_in(received, member ? "" : from)};
    if (address.election.empty()) return;
    std::erase_if(peers, [](const auto& entry) { return entry.second->guest() && entry.second->idle(); });
    if (peers.contains(received.server) || peers.size() < options.peers.size() + options.incoming_max)
        peer_at(address).move_to(address);
}

PeerElection::Impl::Peer* PeerElection::Impl::peer_for(const wire::Hello& received, const std::string& from) {
    admit(received, from);
    const auto found = peers.find(received.server);
    return found == peers.end() ? nullptr : found->second.get();
}

/// A stranger's certificate must match the host that its hello advertises.
PeerElection::Impl::Peer* PeerElection::Impl::stranger_for(const wire::Hello& received, const Incoming& one) {
    const auto server = server_id(received.server);
    auto endpoints = endpoints_in(received, one.address());
    std::erase_if(endpoints,
                  [&](const wire::Endpoint& at) { return one.tls() && !one.tls()->host_mismatch({at.host}).empty(); });
    std::erase_if(strangers, [](const auto& entry) { return entry.second->idle(); });
    if (!server || endpoints.empty() || options.lists(server) || strangers.size() >= options.incoming_max)
        return nullptr;
    auto& stranger = strangers[received.server];
    if (!stranger)
        stranger = std::make_unique<Peer>(*this, PeerAddress{.server = *server, .election = endpoints}, true);
    return stranger.get();
}

PeerElection::Impl::~Impl() = default;

void PeerElection::Impl::accept(const Accepted& accepted) {
    if (incoming.size() == options.incoming_max) incoming.pop_front();
    incoming.emplace_back(*this, accepted);
}

void PeerElection::Impl::drop(Incoming& one) {
    incoming.remove_if([&](const Incoming& other) { return &other == &one; });
}

void PeerElection::Impl::on_hello(Incoming& one, const wire::Hello& received, const std::string& rest) {
    const auto self = static_cast<std::int64_t>(options.self);
    if (received.server == self) {
        one.warn(PeerWarning::Kind::kOurId, "server=" + std::to_string(self),
                 "this server has the same id: check the myid files of both");
        return drop(one);
    }
    auto* peer = one.stranger() ? stranger_for(received, one) : peer_for(received, one.address());
    if (peer == nullptr) {
        if (one.stranger()) return drop(one);  // its handshake has caused a warning
        one.warn(PeerWarning::Kind::kNotConfigured, "server=" + std::to_string(received.server),
                 "it is not in the configuration");
        return drop(one);
    }
    if (peer->guest() && !options.reconfigurable)
        events.on_peer_warning({.kind = PeerWarning::Kind::kNotConfigured,
                                .about = one.address(),
                                .text = "server=" + std::to_string(received.server) + " at " + one.address() +
                                        " has no vote here: it is not in the configuration"});
    peer->note_address(one.address());
    auto socket = one.release_socket();
    const bool verified = one.verified();
    drop(one);
    if (received.server > self) return peer->adopt(std::move(socket), verified, rest);
    socket.reset();
    peer->call_back();
}

PeerElection::PeerElection(asio::io_context& io, const PeerLinksOptions& options, KnownAddresses& known,
                           PeerEvents& events, std::function<void()> schedule_turn, Reachable reachable)
    : impl_(std::make_unique<Impl>(io, options, known, events, std::move(schedule_turn), std::move(reachable))) {}

PeerElection::~PeerElection() = default;

void PeerElection::accept(const Accepted& accepted) { impl_->accept(accepted); }

void PeerElection::apply_options() { impl_->apply_options(); }

void PeerElection::send(ServerId to, std::string_view payload) {
    ZABD_ASSERT(!payload.empty() && payload.size() <= impl_->options.frame_bytes_max);
    const auto found = impl_->peers.find(static_cast<std::int64_t>(to));
    if (found != impl_->peers.end()) found->second->send(payload);
}

void PeerElection::flush() {
    for (const auto& [id, peer] : impl_->peers) peer->flush();
}

void PeerElection::offer(ServerId to, std::string_view payload) {
    const auto found = impl_->peers.find(static_cast<std::int64_t>(to));
    if (found != impl_->peers.end()) found->second->offer(payload);
}

void PeerElection::answer_stranger(ServerId to, std::string_view payload) {
    const auto found = impl_->strangers.find(static_cast<std::int64_t>(to));
    if (found != impl_->strangers.end()) found->second->offer(payload);
}

bool PeerElection::post(ServerId to, std::string_view payload) {
    ZABD_ASSERT(!payload.empty() && payload.size() <= impl_->options.frame_bytes_max);
    const auto found = impl_->peers.find(static_cast<std::int64_t>(to));
    return found != impl_->peers.end() && found->second->post(payload);
}

void PeerElection::disown(ServerId peer) {
    const auto found = impl_->peers.find(static_cast<std::int64_t>(peer));
    if (found != impl_->peers.end()) found->second->disown();
}

bool PeerElection::is_verified_member(ServerId peer) const {
    const auto found = impl_->peers.find(static_cast<std::int64_t>(peer));
    return found != impl_->peers.end() && found->second->verified() && !found->second->guest();
}

}  // namespace zabd::net
