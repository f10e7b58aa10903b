// Runs the SessionCalls of clients inside this process (server/feed/local_client.hpp). For the core, each is a
// connection. It has no socket, so it needs no descriptor and costs no system call.
//
// Threads   the core thread only.
#pragma once

#include "server/feed/core_driver.hpp"
#include "server/feed/core_feed.hpp"
#include "server/feed/queries.hpp"

#include <boost/asio/steady_timer.hpp>

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

namespace zabd::server {

class SessionCalls {
public:
    /// The references must outlive the object.
    SessionCalls(boost::asio::io_context& io, CoreDriver& core, CoreFeed& feed);

    void begin(const LocalClient& client, const SessionCall& call, SessionHandler handler);

    /// Whether the core's outputs for this connection belong here.
    [[nodiscard]] static bool owns(ConnectionId connection) { return std::to_underlying(connection) > kIdsAfter; }
    /// Whole frames.
    void send(ConnectionId connection, std::string_view bytes);
    void close(ConnectionId connection);

private:
    static constexpr std::uint64_t kIdsAfter = std::uint64_t{3} << 61;  // far above the ids of sockets and lookups

    struct Running {
        SessionHandler handler;
        boost::asio::steady_timer limit;
        std::optional<wire::OpCode> unsent;
        bool awaits_result = false;
        bool closed = false;
        SessionAnswer answer{};

        [[nodiscard]] bool is_over() const { return closed || (answer.connected && !unsent && !awaits_result); }
    };

    void send_request(ConnectionId connection, Running& running);
    /// The core takes no input while its outputs are executed. So the next step of a call is taken in a later turn.
    void advance_later(ConnectionId connection);
    void advance(ConnectionId connection);

    CoreDriver& core_;
    CoreFeed& feed_;
    boost::asio::io_context& io_;
    std::uint64_t id_last_ = kIdsAfter;
    std::map<ConnectionId, Running> running_;
    std::vector<ConnectionId> due_;
    std::shared_ptr<void> alive_ = std::make_shared<bool>();  // for handlers that are queued when the object ends
};

}  // namespace zabd::server
