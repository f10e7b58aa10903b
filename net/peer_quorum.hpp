// Connections on the quorum port. The contract is in peer_links.hpp.
#pragma once

#include "net/listener.hpp"
#include "net/peer_dial.hpp"
#include "net/peer_links.hpp"

#include <functional>
#include <memory>
#include <string>
#include <string_view>

namespace zabd::net {

class PeerQuorum {
public:
    /// `schedule_turn` requests a call to turn() soon, and `run_turn` makes it now. All references must outlive this object.
    PeerQuorum(boost::asio::io_context& io, const PeerLinksOptions& options, KnownAddresses& known, PeerEvents& events,
               std::function<void()> schedule_turn, std::function<void()> run_turn);
    ~PeerQuorum();

    /// Handles a connection that was accepted on the quorum port.
    void accept(const Accepted& accepted);
    void dial(ServerId leader);
    void keep_standby(ServerId server);
    /// The server to which a dialled link is open; null: there is none.
    [[nodiscard]] const PeerAddress* leader() const;
    void send(LinkId link, std::string_view bytes);
    [[nodiscard]] bool encrypted(LinkId id) const;
    void close(LinkId link);
    void hold_input(LinkId link, bool held);
    void send_stream(LinkId link, std::function<StreamPull(std::string& chunk)> pull, std::function<void()> done);
    void await_drained(LinkId link);
    void resume_stream(LinkId link);

    /// Pulls more data from streams and reports links that have drained. Must not be called from within a call by the
    /// owner.
    void turn();
    void set_corked(bool corked);
    void flush();

private:
    struct Impl;
    std::unique_ptr<Impl> impl_;
};

}  // namespace zabd::net
