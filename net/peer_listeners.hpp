// The sockets on which this server listens for the others: each of its ports on each of its addresses.
//
// - If there can be other servers, the election port and the quorum port must each be open on at least one address. Any
//   other socket that cannot be opened, as when one network is down, only causes a warning.
// - A failed bind is retried every PeerLinksOptions::redial_max.
// - If a reconfiguration gives this server the host of another machine, the election port stays open at its former
//   address. A server that replaces a dead one learns the dead one's line, and must be able to hear of its correction.
//
// Threads   Everything runs on the thread of the io_context.
#pragma once

#include "base/result.hpp"
#include "net/listener.hpp"
#include "net/peer_links.hpp"
#include "net/timer.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

namespace zabd::net {

enum class PeerPort : std::uint8_t { kElection, kQuorum, kObservers };

/// Continues the error of a port whose address comes from this server's own line.
[[nodiscard]] std::string own_line_hint(ServerId self);

class PeerListeners {
public:
    using OnAccept = std::function<void(PeerPort port, const Accepted& accepted)>;

    /// All references must outlive this object.
    PeerListeners(boost::asio::io_context& io, const PeerLinksOptions& options, PeerEvents& events, OnAccept on_accept);

    /// Opens and closes sockets to match the options. Fails if a required port cannot be bound on any address, unless
    /// it waits for a host name to resolve, or listens at its former address.
    Result<void> apply_options();
    /// Whether the required ports are open.
    [[nodiscard]] bool reachable() const { return !lacks(PeerPort::kElection) && !lacks(PeerPort::kQuorum); }
    [[nodiscard]] bool listens_at_former_address() const { return former_listener_ != nullptr; }
    /// Why a required port is not open. Empty if all are open or being opened.
    [[nodiscard]] std::string listen_error() const;

private:
    using Binding = std::pair<PeerPort, wire::Endpoint>;
    struct Socket {
        std::unique_ptr<Listener> listener;  // null: see `error`
        Error error;

        [[nodiscard]] bool listens() const { return listener && listener->listens(); }
        [[nodiscard]] const Error& listen_error() const { return listener ? listener->listen_error() : error; }
    };

    void open_missing();
    void update_former_listener();
    void warn_of_missing();
    [[nodiscard]] bool lacks(PeerPort port) const;

    boost::asio::io_context& io_;
    const PeerLinksOptions& options_;
    PeerEvents& events_;
    OnAccept on_accept_;
    std::map<Binding, Socket> sockets_;
    std::optional<wire::Endpoint> former_;  // where the election port was last open before a change
    std::unique_ptr<Listener> former_listener_;
    Timer retry_;
};

}  // namespace zabd::net
