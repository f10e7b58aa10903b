#include "server/hot_restart/receiver.hpp"

#include "base/assert.hpp"
#include "server/system/server_log.hpp"

#include <fmt/format.h>

#include <utility>
#include <vector>

namespace zabd::server::hot_restart {

HotRestartReceiver::HotRestartReceiver(Predecessor predecessor, InheritedPort port, const config::Config& config,
                                       net::ClientServer& server)
    : predecessor_(std::move(predecessor)),
      port_(std::move(port)),
      server_(&server),
      timeout_(config.ensemble ? config.core.zab.init_limit * config.core.zab.tick : config.hot_restart_timeout),
      deadline_(std::chrono::steady_clock::now() + timeout_) {}

Result<HotRestartReceiver> HotRestartReceiver::begin(Predecessor predecessor, Handover& handover,
                                                     const config::Config& config, net::ClientServer& server) {
    auto port = ZABD_TRY(InheritedPort::open(config, std::move(handover.listening)));
    std::erase_if(handover.clients, [&](const HandedClient& one) { return !port.admits(one.connection.socket); });
    server.hold();
    return HotRestartReceiver(std::move(predecessor), std::move(port), config, server);
}

Result<bool> HotRestartReceiver::advance(bool serves, const std::function<void()>& on_ready) {
    if (!serves && !predecessor_.has_ended()) {
        if (std::chrono::steady_clock::now() < deadline_) return false;
        return failure(ErrorKind::kIo,
                       fmt::format("the running server goes on: this process did not start serving within {} ms",
                                   timeout_.count()));
    }
    auto listening = ZABD_TRY(port_.claim());
    on_ready();  // first, so that the service survives the predecessor's exit
    predecessor_.confirm();
    server_->resume(std::move(listening));
    return true;
}

Result<std::optional<HotRestartReceiver>> adopt_clients(IncomingHandover taken, const config::Config& config,
                                                        CoreDriver& driver, net::ClientServer& server) {
    auto& handover = taken.handover;
    ZABD_ASSERT(!handover.listening.empty());
    const auto handed = handover.clients.size();
    std::optional<HotRestartReceiver> receiver;
    if (taken.predecessor) {
        receiver = ZABD_TRY(HotRestartReceiver::begin(std::move(*taken.predecessor), handover, config, server));
    }
    if (handover.zxid == driver->inspect().zxid_applied()) {
        driver.restore(core::Inherited{handover.recorded});
    } else {  // watches would miss events, or get them twice
        std::erase_if(handover.clients, [](const HandedClient& one) { return !one.client.watches.empty(); });
    }
    for (auto& [connection, client] : handover.clients) {
        const auto id = server.adopt(std::move(connection), client.address);
        driver.restore(core::ClientInherited{id, std::move(client)});
    }
    log_info("took over clients={} of {}", handover.clients.size(), handed);
    if (!receiver) server.resume(std::move(handover.listening));
    return receiver;
}

}  // namespace zabd::server::hot_restart
