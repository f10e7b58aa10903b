// Connections on the election port, one for each other server. The contract is in peer_links.hpp.
#pragma once

#include "net/listener.hpp"
#include "net/peer_dial.hpp"
#include "net/peer_links.hpp"

#include <functional>
#include <memory>
#include <string_view>

namespace zabd::net {

class PeerElection {
public:
    /// `asked`: the peer has dialled this server, and waits to be dialled back.
    using Reachable = std::function<bool(bool asked)>;

    /// `schedule_turn` requests a call to flush() soon. No peer is dialled until `reachable` returns true. All
    /// references must outlive this object.
    PeerElection(boost::asio::io_context& io, const PeerLinksOptions& options, KnownAddresses& known,
                 PeerEvents& events, std::function<void()> schedule_turn, Reachable reachable);
    ~PeerElection();

    /// Handles a connection that was accepted on the election port.
    void accept(const Accepted& accepted);
    /// Call it after the peers in the options have changed.
    void apply_options();
    void send(ServerId to, std::string_view payload);
    void flush();
    void offer(ServerId to, std::string_view payload);
    void answer_stranger(ServerId to, std::string_view payload);
    [[nodiscard]] bool post(ServerId to, std::string_view payload);
    void disown(ServerId peer);
    [[nodiscard]] bool is_verified_member(ServerId peer) const;

private:
    struct Impl;
    std::unique_ptr<Impl> impl_;
};

}  // namespace zabd::net
