// The sockets on which this server listens for the others: each of its ports on each of its addresses.
//
// Needed    are the election port and the quorum port, each on one address at least, if there can be other
//           servers. The server does without the rest, for example while one of its networks is down, and warns of it.
// Retries   What cannot be opened is tried again every PeerLinksOptions::redial_max.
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

    /// Listens where the options say, and nowhere else. Fails if a needed port can be opened on no address, and waits
    /// for no name either.
    Result<void> apply_options();
    /// The needed ports are open.
    [[nodiscard]] bool reachable() const { return !lacks(PeerPort::kElection) && !lacks(PeerPort::kQuorum); }
    /// Why they are not; empty: they are, or are being opened just now.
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
