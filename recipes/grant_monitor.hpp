// The implementation of a Grant: follows the connection's state and the contender's node.
//
// - One Watch gets the connection's states, and the events of the contender's node: deleted, or data changed, which may
//   be a request to revoke. Reading the node sets the watch, and sets it again after each event. It also follows the
//   node's twin, without which kazoo clients would enter. The Watch and the first read come kFirstReadDelay after the
//   grant, so a brief grant needs neither.
// - state() relies on no event: it compares the client's connection with the one on which the node was confirmed, and
//   the session's deadline with the clock.
// - While the state is uncertain, the monitor checks every kCheckInterval whether the client's session deadline has
//   passed, which makes the grant lost, and whether there is a connection, on which it reads the node to confirm it.
// - The session that owns the node counts, not the client's current one, which may already be a new one.
//
// Use       The monitor is shared by the Grant, by waiting calls, and by the monitor's own callbacks, which end
//           soon after end().
// Threads   the client's executor, except for state() and revocation_requested().
#pragma once

#include "client/client.hpp"
#include "recipes/grant.hpp"
#include "recipes/own_node.hpp"

#include <boost/asio/awaitable.hpp>
#include <boost/asio/steady_timer.hpp>

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>

namespace zabd::recipes {

class GrantMonitor : public std::enable_shared_from_this<GrantMonitor> {
public:
    GrantMonitor(const client::Handle& client, OwnNode node);

    void start();
    /// Sets the state to lost. The caller deletes the node, and passes the result to that call.
    [[nodiscard]] client::Watch end();
    OwnNode& node() { return node_; }

    [[nodiscard]] GrantState state();
    /// If state() has found the grant lost, acts on that now: ends, and deletes the node in the background.
    void settle_loss();
    [[nodiscard]] bool revocation_requested() const { return revocation_requested_; }
    /// Waits for the next change of the state or of revocation_requested().
    boost::asio::awaitable<void> changed();

private:
    using error_code = client::Client::error_code;

    void begin_following();
    void await_event();
    void handle_event(const client::Event& event);
    void read_node();
    void handle_node(const error_code& error, const client::NodeData& node, std::uint64_t connection);
    void set_uncertain();
    void check_again();
    void set_lost();

    client::Handle client_;
    bool ended_ = false;
    std::atomic<bool> lost_ = false;  // state() may set it before the monitor has ended
    OwnNode node_;
    const SessionId session_;  // of the node
    client::Watch watch_;
    std::atomic<std::uint64_t> confirmed_on_ = 0;  // the connection on which the node was seen; 0: none
    bool reading_ = false;                         // a read of the node has no reply yet
    bool read_again_ = false;                      // an event came during that read, so its result may be too old
    std::atomic<bool> revocation_requested_ = false;
    const client::Handle::executor_type executor_;
    boost::asio::steady_timer tick_;
    boost::asio::steady_timer changed_;  // never expires; cancelling it wakes the waiting calls
};

}  // namespace zabd::recipes
