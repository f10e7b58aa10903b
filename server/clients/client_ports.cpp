#include "server/clients/client_ports.hpp"

#include <algorithm>

namespace zabd::server {

Result<void> ClientPorts::Port::listen(net::ClientServer& server) {
    auto opened = !wanted                                   ? Result<void>()
                  : kind == config::Listener::Kind::kClient ? server.listen(wanted->host, wanted->port)
                                                            : server.listen_secure(wanted->host, wanted->port);
    failed = !opened;
    if (opened) open = wanted;
    return opened;
}

Result<void> ClientPorts::open(net::ClientServer& server, bool inherits_plain) {
    follow_config();
    for (auto& port : ports_) {
        if (inherits_plain && port.kind == config::Listener::Kind::kClient) {
            port.open = port.wanted;
        } else if (auto opened = port.listen(server); !opened) {
            if (inherits_plain || !config::listener_to_open(config_, port.kind).value().imposed) return opened;
        }
    }
    return {};
}

void ClientPorts::follow_config() {
    for (auto& port : ports_) {
        const auto listener = config::listener_to_open(config_, port.kind);
        port.wanted = listener ? std::optional(wire::Endpoint{listener->address, listener->port}) : std::nullopt;
    }
}

bool ClientPorts::must_move() const { return std::ranges::any_of(ports_, &Port::must_move); }

bool ClientPorts::lacks_port() const {
    const auto stays_closed = [](const config::Listener& one) {
        return one.is_for_clients() && !one.why_closed.empty();
    };
    return std::ranges::any_of(ports_, &Port::failed) ||
           std::ranges::any_of(config::listeners_of(config_), stays_closed);
}

void ClientPorts::move(net::ClientServer& server) {
    for (auto& port : ports_) {
        if (!port.open || !port.must_move()) continue;
        const auto needs_its_number = [&](const Port& other) {
            return &other != &port && other.wanted && other.wanted->port == port.open->port;
        };
        if (port.wanted && std::ranges::none_of(ports_, needs_its_number)) continue;
        port.kind == config::Listener::Kind::kClient ? server.close_plain_port() : server.close_secure_port();
        port.open.reset();
    }
    for (auto& port : ports_) {
        if (!port.must_move()) continue;
        if (const auto moved = port.listen(server); !moved)
            log_.warn(LogTopic::kClientPortMove, "", [&] { return moved.error().where + ". Trying again"; });
    }
}

}  // namespace zabd::server
