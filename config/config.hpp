// The configuration, parsed and validated once from zoo.cfg and the command line.
//
// Source    ZooKeeper's own file, unchanged. The table in keys.cpp has all keys; docs/configuration.md explains them.
//           An ensemble member reads its server number from the file myid in dataDir.
// Errors    ErrorKind::kBadConfig, as in "zoo.cfg:12: tickTime=abc is not a number of ms". An unknown key, or one
//           without an effect in zabd, gives a warning. If it would be dangerous to ignore the key, it is an error.
#pragma once

#include "base/ids.hpp"
#include "base/result.hpp"
#include "config/jvm_flags.hpp"
#include "config/server_list.hpp"
#include "core/options.hpp"
#include "net/client_server.hpp"
#include "net/sasl/options.hpp"
#include "net/sasl/principal.hpp"
#include "net/tls/options.hpp"
#include "storage/checkpoint/writer.hpp"
#include "storage/layout.hpp"
#include "storage/log/log.hpp"

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::config {

using std::chrono::milliseconds;

/// What grants one role at the HTTP endpoint.
struct RoleCredentials {
    std::array<std::string, 2> tokens{};      // secret: never printed; empty: none. The second is for a rotation
    std::filesystem::path token_file{};       // if the token is from a file
    std::vector<std::string> users{};         // "user:base64(SHA-1(user:password))"; secret
    std::vector<std::string> certificates{};  // subjects

    [[nodiscard]] bool has_secrets() const { return !tokens[0].empty() || !users.empty(); }
    /// Not for authentication: its time depends on the secret.
    [[nodiscard]] bool has_token(std::string_view token) const {
        return !token.empty() && (token == tokens[0] || token == tokens[1]);
    }
};

/// The admin endpoint over HTTP. A caller without credentials is a monitor, and beyond loopback gets only health checks.
struct AdminConfig {
    bool enabled = true;
    std::string address = "127.0.0.1";  // empty: all addresses
    std::uint16_t port = 8080;
    bool port_given = false;  // set in the file: a port in use is then an error, otherwise a warning
    std::string command_url = "/commands";
    std::chrono::milliseconds idle_timeout{120'000};  // longer than that of usual clients and load balancers. 0: none
    RoleCredentials operators;
    RoleCredentials readers;
    RoleCredentials applications;
    std::vector<std::string> hosts;              // names allowed in the Host header, besides loopback's and `address`
    std::filesystem::path tls_certificate;       // PEM; set together with tls_key
    std::filesystem::path tls_key;               // PEM
    std::optional<tls::Options> tls;             // from these two, or from the stores of other ports
    bool plain_too = false;                      // beside TLS
    bool needs_certificate = false;              // mTLS
    std::vector<std::string> trusted_proxies;    // addresses and networks, as in ACLs of the scheme ip
    std::vector<std::string> monitors;           // likewise
    std::vector<std::string> anonymous_readers;  // likewise
    std::optional<std::uint16_t> team_port;      // HTTPS for the clients' certificates, with the role application
    bool local_token = false;                    // the server has generated the operators' token itself

    [[nodiscard]] bool has_credentials() const {
        return operators.has_secrets() || readers.has_secrets() || applications.has_secrets() || needs_certificate;
    }
    /// An error message if two roles have the same token, else empty.
    [[nodiscard]] std::string token_conflict() const;
    /// Whether even metrics need credentials: if readers have credentials, or if other machines can connect.
    [[nodiscard]] bool metrics_need_credentials() const;
};

/// A separate port for /metrics without credentials, like ZooKeeper's Prometheus provider.
struct MetricsConfig {
    bool enabled = false;
    std::string address{};  // empty: all addresses
    std::uint16_t port = 7000;
    bool plain = true;  // false: only https_port is open
    std::optional<std::uint16_t> https_port;
    tls::Options tls;
};

struct SaslConfig {
    std::optional<sasl::ServerOptions> clients;  // nullopt: no SASL for clients
    sasl::IdOptions ids;
    std::optional<sasl::ServerOptions> members;  // nullopt: no SASL for other members
    bool members_must_authenticate = false;
    std::optional<sasl::ClientOptions> own_login;  // at other members
    std::string kerberos_file;                     // in place of /etc/krb5.conf
};

struct AuditConfig {
    bool enabled = false;
    std::filesystem::path file;             // empty: audit.log in the data directory
    std::size_t file_bytes_max = 64 << 20;  // size at which the file is rotated
    std::size_t files_max = 10;             // rotated files to keep
};

struct BackupConfig {
    bool snapshot_enabled = true;  // operators may read all data over HTTP, whatever their ACLs
    bool restore_enabled = true;
    milliseconds command_interval{300'000};   // between two calls of snapshot, or of restore
    std::uint64_t mebibytes_per_second = 32;  // 0: no limit
    std::filesystem::path archive_directory;
    std::string archive_command;  // secret
    std::string archive_store;
    std::filesystem::path archive_environment_file;
    milliseconds log_interval{10'000};
    std::chrono::seconds base_interval{21'600};
    std::chrono::hours keep_time{168};
    std::size_t keep_bases = 2;
    std::uint64_t log_mebibytes_max = 2048;       // a larger log is no longer kept for the archive
    std::chrono::seconds scrub_interval{86'400};  // 0: never
    std::uint64_t scrub_mebibytes_per_second = 8;

    [[nodiscard]] bool archives() const {
        return !archive_directory.empty() || !archive_command.empty() || !archive_store.empty();
    }
};

/// A value in force, for display.
struct Setting {
    std::string key;
    std::string value;   // "***" for a secret
    std::string source;  // "zoo.cfg:12", "default", "command line", "derived"
};

/// A configuration problem that does not prevent the start, but keeps one port from working.
struct PortProblem {
    std::string id;  // the port and the kind of problem. A hot restart compares these, also between releases
    std::string text;
    bool isolates = false;  // no other member would accept this server
};

/// The options of the core in a server for which no key is set.
[[nodiscard]] core::Options core_defaults();

/// The values that the server uses, with defaults filled in and limits derived.
struct Config {
    std::filesystem::path file;  // empty: none

    // The modules' own options. derived_options.hpp adds what follows from several keys or from the machine.
    core::Options core = core_defaults();
    net::ServerOptions net;
    storage::LogOptions log;
    storage::CheckpointTriggers checkpoint;

    // The client port.
    std::string client_address = "127.0.0.1";  // empty: all addresses
    std::uint16_t client_port = 2181;
    bool has_plain_port = true;
    std::size_t txn_bytes_extra = 1048575;  // bytes by which a transaction may exceed a request
    std::optional<std::size_t> io_threads;  // none: derived from the number of CPUs
    std::set<std::string> words{"srvr"};    // allowed four-letter words

    // TLS for clients.
    std::optional<std::uint16_t> secure_port;
    std::string secure_address{};  // empty: all addresses
    tls::Options client_tls;
    std::uint32_t tls_ticket_seconds = 86'400;  // for clients and HTTPS. 0: no session resumption
    /// Set where a reconfig can add a secure port: whether the stores for it could be used at the start.
    std::optional<bool> client_tls_ready;

    // Data.
    std::filesystem::path data_dir = "zabd-data";
    std::filesystem::path log_dir = "zabd-data";
    bool create_directories = true;
    bool log_retain_is_set = false;  // then it also limits the log that is kept for feeds
    BackupConfig backup;
    milliseconds slow_sync{1000};        // an fsync that takes longer gives a warning
    std::uint64_t memory_bytes_max = 0;  // of the process; 0: as the system limits it

    // Authentication.
    std::set<std::string> auth_providers;  // the schemes of authProvider.*
    std::vector<std::string> ensemble_names;
    SaslConfig sasl;

    // The ensemble. Without one this server is standalone.
    std::optional<Ensemble> ensemble;
    /// The only server line of a standalone server. On its election port, it tells empty servers that it has data.
    std::optional<Ensemble> standalone_line;
    bool standalone_enabled = true;             // false: an ensemble may have a single participant
    std::filesystem::path wanted_members_file;  // empty: none
    std::uint16_t observer_master_port = 0;     // for ZooKeeper's observers; 0: none
    bool local_sessions = false;                // zabd has none, but refuses what they could not do
    bool local_sessions_upgrade = false;
    bool ssl_quorum = false;           // TLS to the other servers
    bool quorum_port_unified = false;  // other servers may connect with TLS or without
    tls::Options quorum_tls;

    // Monitoring.
    AdminConfig admin;
    MetricsConfig metrics;
    AuditConfig audit;

    milliseconds hot_restart_timeout{60'000};  // the new process must serve within this time

    std::string log_level = "info";
    bool log_as_json = false;
    std::vector<Setting> settings;          // all keys that have an effect
    std::vector<std::string> warnings;      // to log after the log is set up
    std::vector<PortProblem> closed_ports;  // that the file names, but whose keys are incomplete

    [[nodiscard]] storage::Layout layout() const { return storage::Layout(data_dir, log_dir); }
    [[nodiscard]] bool serves_tls() const { return client_tls_ready.value_or(secure_port || net.tls_on_plain_port); }
    [[nodiscard]] bool serves_only_tls() const { return !has_plain_port; }
    /// Whether members of this version come from a reconfig, and not from the first leader's file.
    [[nodiscard]] bool is_from_reconfig(Zxid version) const {
        return core.zab.reconfig_enabled && version.counter() != 0;
    }
    /// Standalone, or an ensemble of one that cannot grow.
    [[nodiscard]] bool stays_standalone() const {
        return !ensemble || (ensemble->servers.size() == 1 && !core.zab.reconfig_enabled);
    }
    /// The server lines by which this server listens for others. nullopt: it does not.
    [[nodiscard]] const std::optional<Ensemble>& peer_lines() const { return ensemble ? ensemble : standalone_line; }
    [[nodiscard]] bool has_quorum_tls() const { return peer_lines() && (ssl_quorum || quorum_port_unified); }
    /// Applies a reconfiguration. The client ports follow this server's `server.N` line (core/ensemble/listeners.hpp).
    void set_members(const zab::Configuration& members);
    /// Whether clients without credentials are refused. If so, no other interface may show them znodes either.
    [[nodiscard]] bool requires_authentication() const;
};

/// Values of the command line. They win over the file.
struct Overrides {
    std::optional<std::uint16_t> client_port;
    std::optional<std::string> client_address;
    std::optional<std::filesystem::path> data_dir;  // for the log too
};

/// Parses the text of a file. `name` is the file's name in messages. Missing keys get ZooKeeper's defaults, not those
/// of Config.
Result<Config> parse_config(std::string_view text, const std::string& name, const Overrides& overrides = {});
Result<Config> read_config(const std::filesystem::path& file, const Overrides& overrides = {},
                           Scripts scripts = Scripts::kIfTrusted);

/// The four-letter words that a server knows.
/// Sorted.
inline constexpr std::string_view kFourLetterWords[] = {"conf", "cons", "crst", "dirs", "dump", "envi",
                                                        "gtmk", "hash", "isro", "mntr", "ruok", "srst",
                                                        "srvr", "stat", "stmk", "wchc", "wchp", "wchs"};

}  // namespace zabd::config
