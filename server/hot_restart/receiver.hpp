// The new process's steps in a hot restart (protocol.hpp), from the moment it has opened the data until it confirms.
//
// The core gets the clients at once, so that their watches see every transaction. But their sockets are neither read
// nor written until this server serves. If it never does, the predecessor can resume as if nothing had happened.
//
// Time      A member has initLimit ticks to join.
// Threads   the core thread only.
#pragma once

#include "base/result.hpp"
#include "config/config.hpp"
#include "net/client_server.hpp"
#include "server/feed/core_driver.hpp"
#include "server/hot_restart/inherited_port.hpp"
#include "server/hot_restart/predecessor.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>

namespace zabd::server::hot_restart {

class HotRestartReceiver {
public:
    /// The references must outlive the object. Takes the listening sockets out of `handover`, and those clients that
    /// `config` does not admit: they are disconnected when the predecessor ends.
    static Result<HotRestartReceiver> begin(Predecessor predecessor, Handover& handover, const config::Config& config,
                                            net::ClientServer& server);

    [[nodiscard]] std::uint16_t port() const { return port_.number(); }
    /// Call it whenever something has happened, as long as it returns false. True: the hot restart is complete, and
    /// `on_ready` was called just before the confirmation. After an error the process must exit without touching the
    /// clients.
    Result<bool> advance(bool serves, const std::function<void()>& on_ready);

private:
    HotRestartReceiver(Predecessor predecessor, InheritedPort port, const config::Config& config,
                       net::ClientServer& server);

    Predecessor predecessor_;
    InheritedPort port_;
    net::ClientServer* server_;
    Millis timeout_;
    std::chrono::steady_clock::time_point deadline_;
};

/// Passes the client port and the clients to `server` and to the core, which must not have started yet. nullopt: they
/// come from an earlier runtime of this process, so no predecessor waits for a confirmation.
Result<std::optional<HotRestartReceiver>> adopt_clients(IncomingHandover taken, const config::Config& config,
                                                        CoreDriver& driver, net::ClientServer& server);

}  // namespace zabd::server::hot_restart
