// Clients that stay connected while another process takes this server's place.
#include "base/assert.hpp"
#include "core/clients/client_sessions.hpp"

#include <algorithm>
#include <limits>
#include <utility>

namespace zabd::core {

std::optional<ClientImage> ClientSessions::image_of(ConnectionId connection) const {
    using enum Client::Phase;
    const auto found = connections_.all().find(connection);
    if (found == connections_.all().end()) return std::nullopt;
    const auto& client = found->second;
    const bool settled = client.phase == kNew || (client.phase == kOpen && !client.greeted_read_only);
    if (!settled || client.queued() != 0 || !client.events.empty() || client.login != Client::Login::kNone)
        return std::nullopt;
    ClientImage image{.address = client.status.address,
                      .port = client.status.port,
                      .established_ms = static_cast<std::int64_t>(client.status.established),
                      .session = client.session,
                      .timeout_ms = static_cast<std::int32_t>(client.timeout.count()),
                      .says_read_only = client.says_read_only,
                      .accepts_read_only = client.accepts_read_only,
                      .keyed_password = client.keyed_password,
                      .identities = client.identities,
                      .watches = {}};
    watch_table_.for_each_of(connection, 0, std::numeric_limits<std::size_t>::max(),
                             [&](std::string_view path, const std::vector<znode::WatchKind>& kinds) {
                                 for (const auto kind : kinds)
                                     image.watches.push_back({std::string(path), static_cast<std::int32_t>(kind)});
                             });
    return image;
}

/// Its session is looked at like those of all connected clients, as soon as there is a leader.
void ClientSessions::on(const ClientTakenOver& taken, Outputs& out) {
    const auto& image = taken.image;
    on(ClientOpened{taken.connection, image.address, static_cast<std::uint16_t>(image.port)}, out);
    auto& client = connections_.at(taken.connection);
    client.identities = image.identities;
    authentication_.review_identities(client);
    client.status.established = WallTime{image.established_ms};
    if (image.session == SessionId::kNone) return;
    client.phase = Client::Phase::kOpen;
    client.session = client.status.session = image.session;
    client.timeout = client.status.timeout = Millis(image.timeout_ms);
    client.attached_at = core_.zxid_applied();
    client.says_read_only = image.says_read_only;
    client.accepts_read_only = image.accepts_read_only;
    client.keyed_password = image.keyed_password;
    connections_.make_owner(client);
    for (const auto& watch : image.watches)
        watch_table_.add(
            {.path = watch.path, .connection = client.id, .kind = static_cast<znode::WatchKind>(watch.kind)});
}

}  // namespace zabd::core
