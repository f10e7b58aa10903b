#include "server/takeover/inherited_port.hpp"

#include "net/listener.hpp"
#include "wire/server_lines.hpp"

#include <boost/asio/io_context.hpp>
#include <sys/socket.h>

#include <utility>

namespace zabd::server::takeover {
namespace {

/// Connections wait until somebody accepts them.
Result<net::Descriptor> listening_socket(const Config& config, std::uint16_t port) {
    boost::asio::io_context never_run;
    const auto listener = net::Listener::open(never_run, config.client_address, port, config.client_backlog, {});
    if (!listener) return std::unexpected(listener.error());
    auto socket = (*listener)->duplicate();
    if (!socket.valid()) return failure(ErrorKind::kIo, "no descriptor is left for the client port");
    return socket;
}

}  // namespace

Result<InheritedPort> InheritedPort::open(const Config& config, net::Descriptor inherited) {
    auto trial = listening_socket(config, 0);  // shows which address a start would take
    if (!trial) return std::unexpected(trial.error());
    const auto had = net::local_end_of(inherited), free = net::local_end_of(*trial);

    InheritedPort port(config);
    port.address_ = free.address;
    port.number_ = config.client_port != 0 ? config.client_port : config.serves_only_tls() ? free.port : had.port;
    if (port.number_ == had.port) {
        port.listening_ = std::move(inherited);
        port.in_the_way_ = had.address != free.address;
        return port;
    }
    auto opened = port.number_ == free.port ? std::move(trial) : listening_socket(config, port.number_);
    if (!opened) return std::unexpected(opened.error());
    port.listening_ = std::move(*opened);
    return port;
}

bool InheritedPort::admits(const net::Descriptor& connection) const {
    if (config_->serves_only_tls()) return false;
    return wire::is_wildcard(address_) || net::local_end_of(connection).address == address_;
}

Result<net::Descriptor> InheritedPort::claim() {
    if (!in_the_way_) return std::move(listening_);
    ::shutdown(listening_.get(), SHUT_RD);  // for the predecessor too, which closing it would not reach
    auto opened = listening_socket(*config_, number_);
    if (!opened) ::listen(listening_.get(), SOMAXCONN);
    listening_ = {};
    return opened;
}

}  // namespace zabd::server::takeover
