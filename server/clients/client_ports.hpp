// Opens the plain and the secure client port as the table of listeners specifies: at the start, and when a reconfig
// changes this server's `server.N` line.
//
// Order     The former port stays open until the new one is. Connected clients stay, unless the plain port goes away.
// Threads   the core thread only.
#pragma once

#include "config/listeners.hpp"
#include "net/client_server.hpp"
#include "server/monitor/rate_limited_log.hpp"

#include <array>
#include <optional>

namespace zabd::server {

class ClientPorts {
public:
    /// The references must outlive the object.
    ClientPorts(const config::Config& config, RateLimitedLog& log) : config_(config), log_(log) {}

    /// `inherits_plain`: a hot restart has taken care of the plain port.
    Result<void> open(net::ClientServer& server, bool inherits_plain);
    void follow_config();
    /// True while the open ports differ from those in this server's `server.N` line.
    [[nodiscard]] bool must_move() const;
    /// A port that is configured could not be opened.
    [[nodiscard]] bool lacks_port() const;
    /// Call it while must_move().
    void move(net::ClientServer& server);

private:
    struct Port {
        config::Listener::Kind kind;
        std::optional<wire::Endpoint> wanted{};
        std::optional<wire::Endpoint> open{};
        bool failed = false;  // the last attempt, which may have closed the former port

        [[nodiscard]] bool must_move() const { return failed || wanted != open; }
        Result<void> listen(net::ClientServer& server);
    };

    const config::Config& config_;
    RateLimitedLog& log_;
    std::array<Port, 2> ports_{{{config::Listener::Kind::kClient}, {config::Listener::Kind::kSecureClient}}};
};

}  // namespace zabd::server
