// The sockets on which this server listens for the others: each of its ports on each of its addresses.
//
// - If there can be other servers, the election port and the quorum port must each be open on at least one address. Any
//   other socket that cannot be opened, as when one network is down, only causes a warning.
// - A failed bind is retried every PeerLinksOptions::redial_max.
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
#include <string>
#include <utility>

namespace zabd::net {

enum class PeerPort : std::uint8_t { kElection, kQuorum, kObservers };

class PeerListeners {
public:
    using OnAccept = std::function<void(PeerPort port, const Accepted& accepted)>;

    /// All references must outlive this object.
    PeerListeners(boost::asio::io_context& io, const PeerLinksOptions& options, PeerEvents& events, OnAccept on_accept);

    /// Opens and closes sockets to match the options. Fails if a required port cannot be bound on any address, unless
    /// it waits for a host name to resolve.
    Result<void> apply_options();
    /// Whether the required ports are open.
    [[nodiscard]] bool reachable() const { return !lacks(PeerPort::kElection) && !lacks(PeerPort::kQuorum); }
    /// Why a required port is not open. Empty if all are open or being opened.
    [[nodiscard]] std::string listen_error() const;

private:
    using Binding = std::pair<PeerPort, wire::Endpoint>;
    struct Socket {
        std::unique_ptr<Listener> listener;  // null: see `error`
        std::string error;

        [[nodiscard]] bool listens() const { return listener && listener->listens(); }
        [[nodiscard]] const std::string& listen_error() const { return listener ? listener->listen_error() : error; }
    };

    void open_missing();
    void warn_of_missing();
    [[nodiscard]] bool lacks(PeerPort port) const;

    boost::asio::io_context& io_;
    const PeerLinksOptions& options_;
    PeerEvents& events_;
    OnAccept on_accept_;
    std::map<Binding, Socket> sockets_;
    Timer retry_;
};

}  // namespace zabd::net
