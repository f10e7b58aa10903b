#include "server/hot_restart/receiver.hpp"

#include <fmt/format.h>

#include <utility>
#include <vector>

namespace zabd::server::hot_restart {

HotRestartReceiver::HotRestartReceiver(Predecessor predecessor, InheritedPort port, const Config& config,
                                       net::ClientServer& server)
    : predecessor_(std::move(predecessor)),
      port_(std::move(port)),
      server_(&server),
      timeout_(config.ensemble ? config.ensemble->init_limit * config.tick : config.hot_restart_timeout),
      deadline_(std::chrono::steady_clock::now() + timeout_) {}

Result<HotRestartReceiver> HotRestartReceiver::begin(Predecessor predecessor, Handover& handover, const Config& config,
                                                     net::ClientServer& server) {
    auto port = InheritedPort::open(config, std::move(handover.listening));
    if (!port) return std::unexpected(port.error());
    std::erase_if(handover.clients, [&](const HandedClient& one) { return !port->admits(one.connection.socket); });
    server.hold();
    return HotRestartReceiver(std::move(predecessor), std::move(*port), config, server);
}

Result<bool> HotRestartReceiver::advance(bool serves, const std::function<void()>& on_ready) {
    if (!serves && !predecessor_.has_ended()) {
        if (std::chrono::steady_clock::now() < deadline_) return false;
        return failure(
            ErrorKind::kIo,
            fmt::format("the running server goes on: this process has not come to serve in {} ms", timeout_.count()));
    }
    auto listening = port_.claim();
    if (!listening) return std::unexpected(listening.error());
    on_ready();  // first, so that a service goes on when the predecessor ends
    predecessor_.confirm();
    server_->resume(std::move(*listening));
    return true;
}

}  // namespace zabd::server::hot_restart
