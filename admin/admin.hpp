// The admin endpoint: HTTP server, API, metrics and audit log, on a thread of its own. ZooKeeper clients wait for it
// only during the short queries that it sends to the runtime.
//
// Order     open() binds the ports, and gives the runtime this member's tokens: call it before the runtime listens.
//           start() begins to serve, stop() ends. The runtime must outlive this object and get observer() before it runs.
// Threads   Call open(), start() and stop() from the same thread. The core thread calls observer().
//
// With admin.enableServer=false there is no endpoint, but the audit log, the token files and the port of the metrics
// provider still work.
#pragma once

#include "base/result.hpp"
#include "config/config.hpp"
#include "net/listening_sockets.hpp"
#include "server/feed/runtime_observer.hpp"

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace zabd::server {
class Runtime;
}

namespace zabd::admin {

class Admin {
public:
    struct Addresses {
        std::uint16_t port = 0;          // of the endpoint; 0: it does not listen
        std::uint16_t metrics_port = 0;  // of the metrics provider; 0: it does not listen
        std::string url{};               // "http://127.0.0.1:8080/"; empty: the endpoint does not listen
        std::string token_file{};        // has the operator token that this server has generated; empty: there is none
    };

    /// ErrorKind::kIo: a configured port is in use, or the audit log cannot be opened. If the default port is in use,
    /// that is only a warning. ErrorKind::kBadConfig: a TLS file is not usable. `inherited`: from a hot restart.
    static Result<std::unique_ptr<Admin>> open(const config::Config& config, server::Runtime& runtime,
                                               std::vector<net::HandedPort> inherited);
    /// Calls stop() if it has not been called.
    ~Admin();

    /// Receives the events of the runtime without blocking. Valid as long as this object exists.
    [[nodiscard]] server::RuntimeObserver& observer();
    /// Call once. `client_port`: the port for ZooKeeper clients, by which zabctl recognises this server.
    void start(std::uint16_t client_port);
    /// Closes all connections and joins the thread, in less than a second.
    void stop();
    /// After stop(): the ports that a hot restart has paused.
    [[nodiscard]] std::vector<net::HandedPort> release_ports();

    [[nodiscard]] const Addresses& addresses() const { return addresses_; }

private:
    struct Impl;
    explicit Admin(std::unique_ptr<Impl> impl);
    std::unique_ptr<Impl> impl_;
    const Addresses addresses_;  // a copy, because the ports and the configuration belong to the admin thread
};

}  // namespace zabd::admin
