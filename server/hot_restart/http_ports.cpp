#include "server/hot_restart/http_ports.hpp"

#include "wire/jute.hpp"

#include <cstdint>
#include <string>

namespace zabd::server::hot_restart {
namespace {

struct PortRecord {
    std::string name;
    std::int64_t listening = 0;
    std::int64_t connections = 0;
    static void fields(auto& self, auto&& visit) { visit(self.name, self.listening, self.connections); }
};

LocalLink::Outcome send_sockets(LocalLink& link, const std::vector<Descriptor>& sockets) {
    std::vector<int> numbers;
    numbers.reserve(sockets.size());
    for (const auto& socket : sockets) numbers.push_back(socket.get());
    return link.send_descriptors(numbers);
}

}  // namespace

LocalLink::Outcome send_http_ports(LocalLink& link, const std::vector<net::HandedPort>& ports) {
    std::vector<PortRecord> records;
    records.reserve(ports.size());
    for (const auto& port : ports)
        records.push_back({port.name, std::ssize(port.listening), std::ssize(port.connections)});
    ZABD_TRY(link.send_text(wire::encoded(records)));
    for (const auto& port : ports) {
        ZABD_TRY(send_sockets(link, port.listening));
        ZABD_TRY(send_sockets(link, port.connections));
    }
    return {};
}

LocalLink::Outcome receive_http_ports(LocalLink& link, std::vector<net::HandedPort>& ports) {
    const auto text = ZABD_TRY(link.receive_text());
    const auto records = wire::decoded<std::vector<PortRecord>>(text);
    if (!records) return std::unexpected(LocalLink::Failure::kClosed);
    for (const auto& record : *records) {
        auto& port = ports.emplace_back(net::HandedPort{.name = record.name});
        port.listening = ZABD_TRY(link.receive_descriptors(static_cast<std::size_t>(record.listening)));
        port.connections = ZABD_TRY(link.receive_descriptors(static_cast<std::size_t>(record.connections)));
    }
    return {};
}

}  // namespace zabd::server::hot_restart
