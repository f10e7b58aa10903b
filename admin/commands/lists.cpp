// Commands that list connections, sessions and watches.
#include "admin/ask.hpp"
#include "admin/commands/commands.hpp"
#include "server/monitor/formatting.hpp"

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace zabd::admin {
namespace {

namespace asio = boost::asio;
using znode::WatchKind;

constexpr std::size_t kPathsPerQuery = 256;
constexpr int kReading = 1;  // java.nio's SelectionKey.OP_READ

std::int64_t number(SessionId session) { return static_cast<std::int64_t>(session); }

CommandJson connection_json(const core::ConnectionStatus& connection, bool brief) {
    const auto& traffic = connection.traffic;
    CommandJson fields;
    fields["remote_socket_address"] = host_and_port(connection.address, connection.port);
    fields["interest_ops"] = kReading;
    fields["outstanding_requests"] = connection.queued;
    fields["packets_received"] = traffic.received;
    fields["packets_sent"] = traffic.sent;
    if (brief || connection.session == SessionId::kNone) return fields;
    fields["session_id"] = number(connection.session);
    fields["last_operation"] = wire::info_of(connection.last_op).short_name;
    fields["established"] = static_cast<std::int64_t>(connection.established);
    fields["session_timeout"] = connection.timeout.count();
    fields["last_cxid"] = connection.last_xid;
    fields["last_zxid"] = connection.zxid_last.value;
    fields["last_response_time"] = connection.responded_last.time_since_epoch().count();
    fields["last_latency"] = connection.latency_ms_last;
    fields["min_latency"] = traffic.latency_ms_min;
    fields["avg_latency"] = traffic.requests == 0 ? 0 : traffic.latency_ms_sum / traffic.requests;
    fields["max_latency"] = traffic.latency_ms_max;
    return fields;
}

struct Connected {
    core::Status status;
    server::ServerStats stats;
    std::optional<std::vector<core::ConnectionStatus>> connections;  // nullopt: too many
};

asio::awaitable<Connected> clients_of(Services& services) {
    auto query = [](server::QueryContext& context) {
        Connected clients{context.core().inspect().status(), context.stats(), std::nullopt};
        if (clients.status.connections <= kCommandItemsMax)
            clients.connections = context.core().inspect().connections();
        return clients;
    };
    co_return co_await ask(services.queries, std::move(query));
}

void add_connections(CommandJson& fields, const std::vector<core::ConnectionStatus>& connections, bool brief) {
    auto list = CommandJson::array();
    for (const auto& connection : connections) list.push_back(connection_json(connection, brief));
    fields["connections"] = std::move(list);
    fields["secure_connections"] = CommandJson::array();
}

// --- watches ---------------------------------------------------------------------------------------------------------

/// True for watches of the kind that ZooKeeper's commands show, which are those in its data table. A persistent watch
/// is in both of its tables.
bool in_data_table(const core::WatchView& watch) {
    for (const auto kind : watch.kinds)
        if (kind != WatchKind::kChild) return true;
    return false;
}

struct Watched {
    std::map<std::string, std::set<SessionId>> by_path;
    std::set<ConnectionId> connections;
    std::size_t count = 0;
    bool complete = true;
};

/// Reads the watches in slices, so that the server can handle requests in between.
asio::awaitable<Watched> watched(Services& services, PathVisibility visibility) {
    Watched all;
    std::optional<core::WatchCursor> cursor = core::WatchCursor{};
    while (cursor) {
        auto query = [from = *cursor, visibility](server::QueryContext& context) {
            auto page = context.core().inspect().watches_page(from, kPathsPerQuery);
            visibility.redact(context.core(), page.watches, &core::WatchView::path);
            return page;
        };
        const auto slice = co_await ask(services.queries, std::move(query));
        for (const auto& watch : slice.watches) {
            if (!in_data_table(watch)) continue;
            if (!all.by_path[watch.path].insert(watch.session).second) continue;
            all.connections.insert(watch.connection);
            ++all.count;
        }
        cursor = slice.next;
        all.complete = all.count <= kCommandItemsMax;
        if (!all.complete) break;
    }
    co_return all;
}

constexpr const char* kWatchPages = "/api/v1/watches";

}  // namespace

CommandAnswer connections_command(Services& services) {
    const auto clients = co_await clients_of(services);
    if (!clients.connections) co_return too_many("connections", "/api/v1/connections");
    CommandResult result;
    add_connections(result.fields, *clients.connections, false);
    co_return result;
}

CommandAnswer stats_command(Services& services) {
    const auto clients = co_await clients_of(services);
    if (!clients.connections) co_return too_many("connections", "/api/v1/connections");
    CommandResult result{.fields = server_stats_json(clients.status, clients.stats)};
    add_connections(result.fields, *clients.connections, true);
    co_return result;
}

/// Expiry times are wall clock times; ZooKeeper's count from the start of the machine.
CommandAnswer dump_command(Services& services, PathVisibility visibility) {
    auto query = [visibility](server::QueryContext& context) {
        const auto status = context.core().inspect().status();
        std::pair<std::optional<core::SessionsStatus>, core::SessionPaths> found;
        if (status.sessions + status.ephemerals > kCommandItemsMax) return found;
        found.first = context.core().inspect().sessions();
        context.core().inspect().list_ephemerals(core::kFirstEphemeral, kCommandItemsMax, found.second);
        visibility.redact(context.core(), found.second, &core::SessionPaths::value_type::second);
        return found;
    };
    const auto [sessions, owned] = co_await ask(services.queries, std::move(query));
    if (!sessions) co_return too_many("sessions and ephemerals", "/api/v1/sessions");
    auto expiring = CommandJson::object();
    for (const auto& [at_ms, ids] : sessions->by_expiry_ms) {
        auto list = CommandJson::array();
        for (const auto id : ids) list.push_back(number(id));
        expiring[std::to_string(at_ms)] = std::move(list);
    }
    auto ephemerals = CommandJson::object();
    for (const auto& [id, path] : owned) ephemerals[std::to_string(number(id))].push_back(path);
    CommandResult result;
    result.fields["expiry_time_to_session_ids"] = std::move(expiring);
    result.fields["session_id_to_ephemeral_paths"] = std::move(ephemerals);
    co_return result;
}

CommandAnswer watches_command(Services& services, PathVisibility visibility) {
    const auto all = co_await watched(services, visibility);
    if (!all.complete) co_return too_many("watches", kWatchPages);
    std::map<SessionId, CommandJson> by_session;
    for (const auto& [path, sessions] : all.by_path)
        for (const auto session : sessions) by_session[session].push_back(path);
    auto list = CommandJson::object();
    for (auto& [session, paths] : by_session) list[std::to_string(number(session))] = std::move(paths);
    CommandResult result;
    result.fields["session_id_to_watched_paths"] = std::move(list);
    co_return result;
}

CommandAnswer watches_by_path_command(Services& services, PathVisibility visibility) {
    const auto all = co_await watched(services, visibility);
    if (!all.complete) co_return too_many("watches", kWatchPages);
    auto list = CommandJson::object();
    for (const auto& [path, sessions] : all.by_path) {
        auto ids = CommandJson::array();
        for (const auto session : sessions) ids.push_back(number(session));
        list[path] = std::move(ids);
    }
    CommandResult result;
    result.fields["path_to_session_ids"] = std::move(list);
    co_return result;
}

CommandAnswer watch_summary_command(Services& services) {
    const PathVisibility counts_only{.everything = true};
    const auto all = co_await watched(services, counts_only);
    if (!all.complete) co_return too_many("watches", kWatchPages);
    CommandResult result;
    result.fields["num_connections"] = all.connections.size();
    result.fields["num_paths"] = all.by_path.size();
    result.fields["num_total_watches"] = all.count;
    co_return result;
}

}  // namespace zabd::admin
