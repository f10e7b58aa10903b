#include "admin/client_info.hpp"

#include "admin/ask.hpp"
#include "base/host_port.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>

namespace zabd::admin {
namespace {

namespace asio = boost::asio;

std::string_view name_of(znode::WatchKind kind) {
    switch (kind) {
        case znode::WatchKind::kData: break;
        case znode::WatchKind::kChild: return "child";
        case znode::WatchKind::kPersistent: return "persistent";
        case znode::WatchKind::kPersistentRecursive: return "recursive";
        case znode::WatchKind::kLock: return "lock";
        case znode::WatchKind::kFeed: return "feed";
    }
    return "data";
}

ClientInfo client_info_of(core::ConnectionStatus connection, std::size_t watches) {
    const auto silent = instant_of(std::chrono::steady_clock::now()) - connection.responded_last;
    return {.session = connection.session,
            .address = host_port_text(connection.address, connection.port),
            .identities = std::move(connection.identities),
            .established = connection.established,
            .zxid_last = connection.zxid_last,
            .silent_ms = connection.responded_last == Instant{} ? -1 : std::max<std::int64_t>(silent.count(), 0),
            .received = static_cast<std::int64_t>(connection.traffic.received),
            .sent = static_cast<std::int64_t>(connection.traffic.sent),
            .outstanding = static_cast<std::int64_t>(connection.queued),
            .watches = static_cast<std::int64_t>(watches)};
}

std::vector<ClientInfo> connected_here(const core::Core& core, const ClientsRequest& request) {
    std::vector<ClientInfo> found;
    for (const auto id : request.sessions) {
        const auto session = core.inspect().session(id);
        auto connection =
            session && session->connection ? core.inspect().connection(*session->connection) : std::nullopt;
        if (!connection) continue;
        const auto own = connection->connection;
        auto& info = found.emplace_back(client_info_of(*std::move(connection), session->watches));
        info.session = id;
        if (!request.with_watches) continue;
        for (const auto& watch : core.inspect().watches_page({.connection = own}, kSessionPathsMax).watches)
            if (watch.connection == own) info.watch_list.push_back({watch.path, kinds_of(watch)});
        request.visibility.redact(core, info.watch_list, &WatchInfo::path);
    }
    return found;
}

asio::awaitable<std::vector<ClientInfo>> answer_clients(server::Queries& queries, ClientsRequest request) {
    const std::ptrdiff_t per_query = request.with_watches ? 1 : 250;
    const auto sessions = std::exchange(request.sessions, {});
    std::vector<ClientInfo> found;
    for (auto begin = sessions.begin(); begin != sessions.end(); begin += std::ssize(request.sessions)) {
        request.sessions.assign(begin, begin + std::min(per_query, sessions.end() - begin));
        auto query = [request](server::QueryContext& context) { return connected_here(context.core(), request); };
        auto some = co_await ask(queries, std::move(query));
        std::ranges::move(some, std::back_inserter(found));
    }
    co_return found;
}

}  // namespace

std::vector<std::string> kinds_of(const core::WatchView& watch) {
    std::vector<std::string> names;
    names.reserve(watch.kinds.size());
    for (const auto kind : watch.kinds) names.emplace_back(name_of(kind));
    return names;
}

asio::awaitable<FoundClients> find_clients(MemberQueries& members, std::vector<ServerId> servers,
                                           ClientsRequest request) {
    auto gathered = co_await members.ask(std::move(servers), std::move(request));
    FoundClients found{{}, std::move(gathered.missing)};
    for (auto& [server, clients] : gathered.answers) {
        for (auto& client : clients) {
            client.server = server;
            auto& known = found.clients[client.session];
            if (known.established <= client.established) known = std::move(client);
        }
    }
    co_return found;
}

void put_client(nlohmann::json& object, const ClientInfo* client) {
    using nlohmann::json;
    object["server"] = client ? json(std::to_underlying(client->server)) : json();
    object["address"] = client ? json(client->address) : json();
    object["identities"] = client ? json(client->identities) : json::array();
}

void serve_clients(MemberQueries& members, server::Queries& queries) {
    members.serve<ClientsRequest>(
        [&queries](ClientsRequest request) { return answer_clients(queries, std::move(request)); });
}

}  // namespace zabd::admin
