#include "net/peer_listeners.hpp"

#include "base/assert.hpp"
#include "base/host_port.hpp"

#include <algorithm>
#include <set>

namespace zabd::net {
namespace {

std::set<std::pair<PeerPort, wire::Endpoint>> bindings_in(const PeerLinksOptions& options) {
    const auto own = std::ranges::find(options.peers, options.self, &PeerAddress::server);
    ZABD_ASSERT(own != options.peers.end());
    std::set<std::pair<PeerPort, wire::Endpoint>> bindings;
    const auto add = [&](PeerPort port, const std::string& host, std::uint16_t number) {
        bindings.insert({port, {options.listen_on_all ? std::string() : host, number}});
    };
    for (const auto& [host, number] : own->election) add(PeerPort::kElection, host, number);
    if (options.standalone) return bindings;
    for (const auto& [host, number] : own->quorum) {
        add(PeerPort::kQuorum, host, number);
        if (options.observer_port != 0) add(PeerPort::kObservers, host, options.observer_port);
    }
    return bindings;
}

Error with_hint(Error error, ServerId self) {
    if (error.code != ErrorKind::kInUse) error.where += own_line_hint(self);
    return error;
}

}  // namespace

std::string own_line_hint(ServerId self) {
    return ". That is the address of " + wire::server_key(self) +
           ", which the file myid names. Correct either, or behind NAT set quorumListenOnAllIPs=true";
}

PeerListeners::PeerListeners(boost::asio::io_context& io, const PeerLinksOptions& options, PeerEvents& events,
                             OnAccept on_accept)
    : io_(io),
      options_(options),
      events_(events),
      on_accept_(std::move(on_accept)),
      former_(options.election_former),
      retry_(io) {}

Result<void> PeerListeners::apply_options() {
    const auto bindings = bindings_in(options_);
    for (const auto& [binding, socket] : sockets_)
        if (binding.first == PeerPort::kElection && socket.listens()) former_ = binding.second;
    former_listener_.reset();
    std::erase_if(sockets_, [&](const auto& entry) { return !bindings.contains(entry.first); });
    for (const auto& binding : bindings) sockets_.try_emplace(binding);
    open_missing();
    if (listens_at_former_address()) return {};
    for (const auto port : {PeerPort::kElection, PeerPort::kQuorum}) {
        const auto has_listener = [&](const auto& entry) { return entry.first.first == port && entry.second.listener; };
        if (lacks(port) && std::ranges::none_of(sockets_, has_listener))
            return std::unexpected(with_hint(sockets_.lower_bound({port, {}})->second.error, options_.self));
    }
    return {};
}

void PeerListeners::open_missing() {
    for (auto& [binding, socket] : sockets_) {
        if (socket.listener) continue;
        auto opened = Listener::open_when_resolved(
            io_, binding.second.host, binding.second.port, -1,
            [this, port = binding.first](const Accepted& accepted) { on_accept_(port, accepted); });
        if (opened) {
            socket.listener = std::move(*opened);
        } else {
            socket.error = std::move(opened.error());
        }
    }
    update_former_listener();
    if (std::ranges::all_of(sockets_, [](const auto& entry) { return entry.second.listens(); })) return;
    retry_.start(options_.redial_max, [this] {
        open_missing();
        warn_of_missing();
    });
}

void PeerListeners::update_former_listener() {
    if (!former_) return;
    for (const auto& [binding, socket] : sockets_) {
        const auto& error = socket.listen_error();
        const bool in_use = error.code == ErrorKind::kInUse;  // perhaps by the former listener itself
        if (binding.first == PeerPort::kElection && (socket.listens() || error.where.empty() || in_use))
            return former_listener_.reset();
    }
    if (former_listener_) return;
    auto opened = Listener::open_when_resolved(io_, former_->host, former_->port, -1, [this](const Accepted& accepted) {
        on_accept_(PeerPort::kElection, accepted);
    });
    if (opened) former_listener_ = std::move(*opened);
}

void PeerListeners::warn_of_missing() {
    for (const auto& [binding, socket] : sockets_) {
        if (socket.listen_error().where.empty() || !reachable()) continue;
        const auto* what = binding.first == PeerPort::kObservers ? "observerMasterPort: " : "";
        events_.on_peer_warning(
            {.kind = PeerWarning::Kind::kCannotListen,
             .about = host_port_text(binding.second.host, binding.second.port),
             .text = what + socket.listen_error().where + ". Continuing without this port, and retrying"});
    }
}

bool PeerListeners::lacks(PeerPort port) const {
    if (port == PeerPort::kObservers || (options_.peers.size() == 1 && !options_.reconfigurable)) return false;
    return std::ranges::none_of(sockets_,
                                [&](const auto& entry) { return entry.first.first == port && entry.second.listens(); });
}

std::string PeerListeners::listen_error() const {
    for (const auto& [binding, socket] : sockets_)
        if (lacks(binding.first) && !socket.listen_error().where.empty())
            return with_hint(socket.listen_error(), options_.self).where;
    return {};
}

}  // namespace zabd::net
