#include "server/hot_restart/handover.hpp"

#include "base/text.hpp"
#include "wire/jute.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>

namespace zabd::server::hot_restart {
namespace {

constexpr std::int32_t kFormat = 1;
constexpr std::int32_t kMoreSocketsMax = 4096;  // more addresses than a DNS answer can hold

struct ClientRecord {
    bool ipv6 = false;
    std::string received;
    std::string unsent;
    core::ClientImage client;
    static void fields(auto& self, auto&& visit) { visit(self.ipv6, self.received, self.unsent, self.client); }
};

}  // namespace

std::string encoded_handover(const Handover& handover) {
    std::string out;
    wire::Encoder encoder(out);
    encoder.put_int(kFormat);
    wire::encode(encoder, handover.zxid);
    encoder.put_int(static_cast<std::int32_t>(handover.clients.size()));
    for (const auto& [connection, client] : handover.clients)
        wire::encode(encoder, ClientRecord{connection.ipv6, connection.received, connection.unsent, client});
    const auto more_sockets = static_cast<std::int32_t>(handover.listening.size()) - 1;
    const bool keeper = std::ranges::any_of(
        handover.clients, [](const HandedClient& one) { return one.client.keeper != core::ClientImage::Keeper{}; });
    const bool extended = more_sockets > 0 || !handover.ticket_keys.empty() || keeper;
    if (handover.recorded.first != 0 || extended) wire::encode(out, handover.recorded);
    if (extended) {
        encoder.put_int(more_sockets);
        encoder.put_counted(handover.ticket_keys);
    }
    if (keeper)
        for (const auto& one : handover.clients) wire::encode(encoder, one.client.keeper);
    return out;
}

std::size_t handed_descriptors(std::string_view bytes) {
    wire::Decoder in(bytes);
    const auto format = in.get_int();
    (void)in.get_long();  // the zxid
    const auto clients = in.get_int();
    return in.failed() || format != kFormat || clients < 0 ? 0 : 1 + static_cast<std::size_t>(clients);
}

Result<Handover> decode_handover(std::string_view bytes, std::vector<Descriptor> descriptors) {
    wire::Decoder in(bytes);
    if (const auto format = in.get_int(); in.failed() || format != kFormat) {
        const auto release = in.get_counted();
        return failure(ErrorKind::kIo,
                       "the running server hands over in a format that this version does not know: use " +
                           (release ? printable(*release) : "the running server's version"));
    }
    Handover handover;
    wire::decode(in, handover.zxid);
    const auto count = in.get_int();
    if (in.failed() || count < 0 || static_cast<std::size_t>(count) + 1 != descriptors.size())
        return failure(ErrorKind::kIo, "the running server has handed over something incomplete");
    handover.listening.push_back(std::move(descriptors.front()));
    for (std::size_t i = 1; i < descriptors.size(); ++i) {
        ClientRecord record;
        wire::decode(in, record);
        handover.clients.push_back({{.socket = std::move(descriptors[i]),
                                     .ipv6 = record.ipv6,
                                     .had_frame = record.client.session != SessionId::kNone,
                                     .received = std::move(record.received),
                                     .unsent = std::move(record.unsent)},
                                    std::move(record.client)});
    }
    if (in.failed()) return failure(ErrorKind::kIo, "the running server has handed over something malformed");
    handover.recorded = wire::decode_recorded_epochs(in.rest());
    (void)in.get_long();  // those epochs
    handover.listening.resize(1 + std::clamp(in.get_int(), 0, kMoreSocketsMax));
    handover.ticket_keys = in.get_counted().value_or("");
    for (auto& one : handover.clients) wire::decode(in, one.client.keeper);  // zeros if they are missing
    return handover;
}

std::vector<int> descriptors_of(const Handover& handover) {
    std::vector<int> descriptors{handover.listening.front().get()};
    for (const auto& client : handover.clients) descriptors.push_back(client.connection.socket.get());
    return descriptors;
}

}  // namespace zabd::server::hot_restart
