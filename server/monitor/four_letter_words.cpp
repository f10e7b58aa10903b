#include "server/monitor/four_letter_words.hpp"

#include "base/host_port.hpp"
#include "base/text.hpp"
#include "config/config.hpp"
#include "server/monitor/formatting.hpp"
#include "server/monitor/metric_table.hpp"
#include "server/system/version.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <map>
#include <ranges>
#include <utility>
#include <variant>

namespace zabd::server {
namespace {

/// They are answered even while the server serves no requests.
constexpr std::string_view kWordsAlwaysAnswered[] = {"admn", "envi", "gtmk", "hlth", "isro", "ruok", "stmk"};
constexpr std::size_t kMaskBytes = 8;

bool is_own_word(std::string_view word) { return word == "admn" || word == "hlth"; }

/// A text that is built from formatted parts.
class Text {
public:
    template <class... Args>
    Text& add(fmt::format_string<Args...> format, Args&&... args) {
        text_ += fmt::format(format, std::forward<Args>(args)...);
        return *this;
    }
    std::string release() { return std::move(text_); }

private:
    std::string text_;
};

std::string peer(const core::ConnectionStatus& connection) {
    return "/" + host_port_text(connection.address, connection.port);
}

std::string utc(std::int64_t wall_ms) { return fmt::format("{:%a %b %d %T UTC %Y}", fmt::gmtime(wall_ms / 1000)); }

/// Adds " /127.0.0.1:54084[1](queued=0,recved=5,sent=5". The caller adds the closing parenthesis.
void add_connection(Text& text, const core::ConnectionStatus& connection, ConnectionId asker) {
    const bool asks = connection.connection == asker;
    text.add(" {}[{}](queued={},recved={},sent={}", peer(connection), asks ? 0 : 1, connection.queued,
             connection.traffic.received + (asks ? 1 : 0), connection.traffic.sent);
}

void add_session(Text& text, const core::ConnectionStatus& connection) {
    const auto& traffic = connection.traffic;
    text.add(",sid={},lop={},est={},to={}", hex(connection.session), wire::info_of(connection.last_op).short_name,
             static_cast<std::int64_t>(connection.established), connection.timeout.count());
    if (connection.last_xid >= 0) text.add(",lcxid=0x{:x}", connection.last_xid);
    text.add(",lzxid={},lresp={},llat={},minlat={},avglat={},maxlat={}", hex(connection.zxid_last),
             connection.responded_last.time_since_epoch().count(), connection.latency_ms_last, traffic.latency_ms_min,
             traffic.requests == 0 ? 0 : traffic.latency_ms_sum / traffic.requests, traffic.latency_ms_max);
}

bool serving(const core::Status& status) { return status.serving || status.state == core::ServerState::kReadOnly; }

void add_version(Text& text, const core::Status& status) {
    text.add("Zookeeper version: {}\n", zookeeper_version_text());
    if (status.state == core::ServerState::kReadOnly) text.add("READ-ONLY mode; serving only read-only clients\n");
}

void add_server(Text& text, const core::Status& status, const ServerStats& stats) {
    const auto& traffic = status.traffic;
    text.add("Latency min/avg/max: {}/{}/{}\n", traffic.latency_ms_min,
             decimal(average(traffic.latency_ms_sum, traffic.requests)), traffic.latency_ms_max);
    text.add("Received: {}\nSent: {}\n", traffic.received + stats.words_received, traffic.sent + stats.words_sent);
    text.add("Connections: {}\nOutstanding: {}\n", status.connections, status.outstanding);
    text.add("Zxid: {}\nMode: {}\nNode count: {}\n", hex(status.zxid_applied), state_name(status.state),
             status.nodes + 1);
    if (status.state == core::ServerState::kLeading)
        text.add("Proposal sizes last/min/max: {}/{}/{}\n", stats.proposals.last, stats.proposals.min,
                 stats.proposals.max);
}

std::string ports_text(const std::vector<wire::Endpoint>& endpoints) {
    std::string text;
    for (const auto& endpoint : endpoints) text += (text.empty() ? "" : "|") + std::to_string(endpoint.port);
    return text;
}

void add_ensemble(Text& text, const config::Config& config) {
    const auto& ensemble = *config.ensemble;
    text.add("initLimit={}\nsyncLimit={}\nelectionAlg=3\n", config.core.zab.init_limit, config.core.zab.sync_limit)
        .add("electionPort={}\nquorumPort={}\n", ports_text(ensemble.own().election_endpoints()),
             ports_text(ensemble.own().quorum_endpoints()))
        .add("peerType={}\nmembership: \n{}", ensemble.own().observer ? 1 : 0, ensemble.config_text);
}

template <class Lists>
std::size_t item_count(const Lists& lists) {
    std::size_t count = 0;
    for (const auto& [heading, items] : lists) count += items.size();
    return count;
}

/// By expiry time in wall ms, rounded up to a multiple of the time that a connection may stay open without a session.
/// ZooKeeper groups them in this way.
using ConnectionsByExpiry = std::map<std::int64_t, std::vector<const core::ConnectionStatus*>>;

ConnectionsByExpiry by_expiry(const core::SessionsStatus& sessions,
                              const std::vector<core::ConnectionStatus>& connections, Millis sessionless_timeout) {
    std::map<SessionId, std::int64_t> expiry_ms;
    for (const auto& [at_ms, ids] : sessions.by_expiry_ms) {
        for (const auto id : ids) expiry_ms[id] = at_ms;
    }
    ConnectionsByExpiry grouped;
    for (const auto& connection : connections) {
        const auto session = expiry_ms.find(connection.session);
        const auto without = static_cast<std::int64_t>(connection.established) + sessionless_timeout.count();
        const auto at_ms = session != expiry_ms.end() ? session->second : without;
        grouped[(at_ms / sessionless_timeout.count() + 1) * sessionless_timeout.count()].push_back(&connection);
    }
    return grouped;
}

}  // namespace

std::optional<std::size_t> word_argument_bytes(std::string_view word) {
    if (!is_own_word(word) && !std::ranges::binary_search(config::kFourLetterWords, word)) return std::nullopt;
    return word == "stmk" ? kMaskBytes : 0;
}

bool word_enabled(std::string_view word, const std::set<std::string>& enabled) {
    return word == "srvr" || is_own_word(word) || enabled.contains("*") || enabled.contains(std::string(word));
}

std::string not_enabled_text(std::string_view word) {
    return fmt::format("{} is not executed because it is not in the whitelist.\n", word);
}

bool word_answerable(std::string_view word, const core::Status& status) {
    return serving(status) || std::ranges::binary_search(kWordsAlwaysAnswered, word);
}

std::string not_serving_text() { return "This ZooKeeper instance is not currently serving requests\n"; }

std::string isro_text(const core::Status& status) {
    if (status.state == core::ServerState::kReadOnly) return "ro";
    return status.serving ? "rw" : "null";
}

std::string admn_text(const config::AdminConfig& admin, std::uint16_t port, bool serving) {
    const auto teams = admin.enabled && admin.team_port ? fmt::format("Team port: {}\n", *admin.team_port) : "";
    if (port == 0) return "Protocols: none\n" + (teams.empty() ? "" : fmt::format("Serving: {}\n{}", serving, teams));
    const auto* const secure = admin.plain_too ? "http https" : "https";
    const auto* const certificates = admin.needs_certificate && !teams.empty() ? "Client certificates: true\n" : "";
    return fmt::format("Protocols: {}\nPort: {}\nLoopback only: {}\nServing: {}\n{}{}", admin.tls ? secure : "http",
                       port, is_loopback(admin.address), serving, certificates, teams);
}

std::string srvr_text(const core::Status& status, const ServerStats& stats, std::optional<ServerId> self) {
    Text text;
    add_version(text, status);
    add_server(text, status, stats);
    if (self) text.add("Server id: {}\n", static_cast<int>(*self));
    return text.release();
}

std::string hlth_text(const core::Status& status, const ServerStats& stats, const wire::HealthRecord& health,
                      std::string_view configuration) {
    const auto self = health.voters.empty() ? std::nullopt : std::optional(health.id);
    auto text = serving(status) ? srvr_text(status, stats, self) : not_serving_text();
    for (const auto line : std::views::split(configuration, '\n'))
        text.append("Config: ").append(line.begin(), line.end()).append("\n");
    if (const auto bytes = status.free_state_bytes()) text += fmt::format("Tree bytes free: {}\n", *bytes);
    return text + wire::health_lines(health);
}

std::string ConnectionsText::lines(const std::vector<core::ConnectionStatus>& connections) const {
    Text text;
    for (const auto& connection : connections) {
        add_connection(text, connection, asker);
        if (with_sessions && connection.session != SessionId::kNone) add_session(text, connection);
        text.add(")\n");
    }
    return text.release();
}

ConnectionsText stat_text(const core::Status& status, const ServerStats& stats, ConnectionId asker) {
    Text begin, end;
    add_version(begin, status);
    add_server(end.add("\n"), status, stats);
    return {.begin = begin.add("Clients:\n").release(), .end = end.release(), .asker = asker};
}

ConnectionsText cons_text(ConnectionId asker) {
    return {.begin = "", .end = "\n", .asker = asker, .with_sessions = true};
}

std::string mntr_text(const core::Status& status, const ServerStats& stats) {
    Text text;
    for (const auto& [name, value] : metrics_of(status, stats).flat()) {
        text.add("zk_{}\t", name);
        if (const auto* real = std::get_if<double>(&value)) {
            text.add("{}\n", decimal(*real));
        } else {
            std::visit([&](const auto& one) { text.add("{}\n", one); }, value);
        }
    }
    return text.release();
}

std::string conf_text(const config::Config& config, const ServerStats& stats) {
    Text text;
    const int secure_port = config.secure_port ? *config.secure_port : -1;
    text.add("clientPort={}\nsecureClientPort={}\n", config.client_port, secure_port)
        .add("dataDir={}\ndataDirSize={}\n", config.data_dir.string(), stats.checkpoint.size_bytes)
        .add("dataLogDir={}\ndataLogSize={}\n", config.log_dir.string(), stats.log.size_bytes)
        .add("tickTime={}\nmaxClientCnxns={}\n", config.core.zab.tick.count(), config.net.connections_per_address_max)
        .add("minSessionTimeout={}\n", config.core.sessions.timeout_min.count())
        .add("maxSessionTimeout={}\n", config.core.sessions.timeout_max.count())
        .add("clientPortListenBacklog={}\n", config.net.backlog)
        .add("serverId={}\n", config.ensemble ? static_cast<int>(config.ensemble->self) : 0);
    if (config.ensemble) add_ensemble(text, config);
    return text.release();
}

std::string envi_text(const Environment& environment) {
    Text text;
    text.add("Environment:\nzookeeper.version={}\nhost.name={}\n", zookeeper_version_text(), environment.host_name);
    for (const auto name : {"version", "vendor", "home", "class.path", "library.path"})
        text.add("java.{}=<NA>\n", name);
    text.add("java.io.tmpdir=<NA>\njava.compiler=<NA>\n")
        .add("os.name={}\nos.arch={}\nos.version={}\n", environment.os_name, environment.os_arch,
             environment.os_version)
        .add("user.name={}\nuser.home={}\nuser.dir={}\n", environment.user_name, environment.user_home,
             environment.user_dir)
        .add("os.memory.free={}MB\nos.memory.max={}MB\n", environment.memory_free_mb, environment.memory_max_mb)
        .add("os.memory.total={}MB\nzabd.version={}\n", environment.memory_total_mb, zabd_version());
    return text.release();
}

std::string dirs_text(const ServerStats& stats) {
    return fmt::format("datadir_size: {}\nlogdir_size: {}\n", stats.checkpoint.size_bytes, stats.log.size_bytes);
}

std::string dump_begin_text(const core::SessionsStatus& sessions) {
    Text text;
    text.add("SessionTracker dump:\nSession Sets ({})/({}):\n", sessions.by_expiry_ms.size(),
             item_count(sessions.by_expiry_ms));
    for (const auto& [at_ms, ids] : sessions.by_expiry_ms) {
        text.add("{} expire at {}:\n", ids.size(), utc(at_ms));
        for (const auto id : ids) text.add("\t{}\n", hex(id));
    }
    return text.add("ephemeral nodes dump:\nSessions with Ephemerals ({}):\n", sessions.with_ephemerals).release();
}

std::string dump_end_text(const core::SessionsStatus& sessions, const std::vector<core::ConnectionStatus>& connections,
                          Millis sessionless_timeout) {
    const auto connection_sets = by_expiry(sessions, connections, sessionless_timeout);
    Text text;
    text.add("Connections dump:\nConnections Sets ({})/({}):\n", connection_sets.size(), connections.size());
    for (const auto& [at_ms, group] : connection_sets) {
        text.add("{} expire at {}:\n", group.size(), utc(at_ms));
        for (const auto* one : group) text.add("\tip: {} sessionId: {}\n", peer(*one), hex(one->session));
    }
    return text.release();
}

std::string wchs_text(const znode::Watches::DataCounts& watches) {
    return fmt::format("{} connections watching {} paths\nTotal watches:{}\n", watches.connections, watches.paths,
                       watches.watches);
}

std::string by_session_text(const core::SessionPaths& slice, std::string_view heading_end, SessionId& last) {
    Text text;
    for (const auto& [session, path] : slice) {
        if (std::exchange(last, session) != session) text.add("{}{}\n", hex(session), heading_end);
        text.add("\t{}\n", path);
    }
    return text.release();
}

std::string by_path_text(const core::PathSessions& slice) {
    Text text;
    for (const auto& [path, sessions] : slice) {
        text.add("{}\n", path);
        for (const auto session : sessions) text.add("\t{}\n", hex(session));
    }
    return text.release();
}

std::string hash_text(const std::vector<core::DigestSample>& samples) {
    Text text;
    for (const auto& sample : samples) text.add("{:x}: {}\n", sample.zxid.value, sample.digest);
    return text.release();
}

}  // namespace zabd::server
