#include "server/hot_restart/inherited_port.hpp"

#include "config/listeners.hpp"
#include "net/listener.hpp"
#include "wire/server_lines.hpp"

#include <sys/socket.h>

#include <algorithm>
#include <utility>

namespace zabd::server::hot_restart {

Result<InheritedPort> InheritedPort::open(const config::Config& config, net::ListeningSockets inherited) {
    InheritedPort port(config);
    if (!config::listener_to_open(config, config::Listener::Kind::kClient)) {
        // The secure port may take the number. If this process fails, the predecessor listens again.
        if (config.secure_port == net::local_end_of(inherited.front()).port)
            for (const auto& socket : inherited) ::shutdown(socket.get(), SHUT_RD);
        return port;
    }
    auto trial = ZABD_TRY(net::listen_on(config.client_address, 0, config.net.backlog));  // on the addresses of a start
    const auto had = net::local_end_of(inherited.front()).port, free = net::local_end_of(trial.front()).port;

    port.number_ = config.client_port != 0 ? config.client_port : had == 0 ? free : had;
    port.listening_ = std::move(trial);
    for (const auto& socket : port.listening_) port.addresses_.push_back(net::local_end_of(socket).address);
    if (port.number_ != had) inherited.clear();
    for (auto& socket : inherited) {
        const auto same = std::ranges::find(port.addresses_, net::local_end_of(socket).address);
        if (same == port.addresses_.end()) {
            port.conflicting_.push_back(std::move(socket));
        } else {
            port.listening_[same - port.addresses_.begin()] = std::move(socket);
        }
    }
    if (port.conflicting_.empty()) ZABD_TRY(port.open_missing());
    return port;
}

Result<void> InheritedPort::open_missing() {
    for (auto& socket : listening_) {
        if (net::local_end_of(socket).port == number_) continue;
        socket = ZABD_TRY(net::listen_like(socket, number_, config_->net.backlog));
    }
    return {};
}

bool InheritedPort::admits(const Descriptor& connection) const {
    // A client inside the predecessor has come through no port, and is about to close its session.
    if (net::local_end_of(connection).port == 0) return true;
    if (addresses_.empty()) return false;
    return wire::is_wildcard(addresses_.front()) ||
           std::ranges::count(addresses_, net::local_end_of(connection).address) != 0;
}

Result<net::ListeningSockets> InheritedPort::claim() {
    // Unlike close(), shutdown() also stops the predecessor's copies of these sockets.
    for (const auto& socket : conflicting_) ::shutdown(socket.get(), SHUT_RD);
    const auto opened = open_missing();
    if (opened) return std::move(listening_);
    listening_.clear();
    for (const auto& socket : conflicting_) net::start_listening(socket, -1);
    return std::unexpected(opened.error());
}

}  // namespace zabd::server::hot_restart
