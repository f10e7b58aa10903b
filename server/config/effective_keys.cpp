#include "server/config/effective_keys.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <string_view>

namespace zabd::server {
namespace {

std::string text(bool value) { return value ? "true" : "false"; }
template <class Count, class Unit>
std::string text(std::chrono::duration<Count, Unit> value) {
    return std::to_string(value.count());
}
std::string text(const std::string& value) { return value; }
std::string text(const std::filesystem::path& value) { return value.string(); }
template <class Number>
    requires std::integral<Number> && (!std::same_as<Number, bool>)
std::string text(Number value) {
    return std::to_string(value);
}
template <class Strings>
    requires std::same_as<Strings, std::set<std::string>> || std::same_as<Strings, std::vector<std::string>>
std::string text(const Strings& values) {
    return fmt::format("{}", fmt::join(values, ","));
}

std::string hidden(bool is_set) { return is_set ? "***" : ""; }
std::string mebibytes(std::uint64_t bytes) { return std::to_string(bytes >> 20); }

using Show = std::string (*)(const Config&);

template <auto Config::* member>
std::string show(const Config& config) {
    return text(config.*member);
}
template <auto part, auto member>
std::string show_part(const Config& config) {
    return text(config.*part.*member);
}

struct Row {
    const char* key;
    Show show;
    bool derived = false;  // from other keys, unless the file sets it
};

/// Whether an argument of the command line replaces the key.
bool overridden(std::string_view key, const Overrides& overrides) {
    if (key == "clientPort") return overrides.client_port.has_value();
    if (key == "clientPortAddress") return overrides.client_address.has_value();
    return (key == "dataDir" || key == "dataLogDir") && overrides.data_dir.has_value();
}

// Keys that always have a value, in the order of docs/configuration.md.
constexpr Row kRows[] = {
    {"clientPort", show<&Config::client_port>},
    {"clientPortAddress", show<&Config::client_address>},
    {"clientPortListenBacklog", show<&Config::client_backlog>},
    {"maxClientCnxns", show<&Config::connections_per_address_max>},
    {"maxCnxns", show<&Config::connections_max>},
    {"jute.maxbuffer", show<&Config::frame_bytes_max>},
    {"jute.maxbuffer.extrasize", show<&Config::txn_bytes_extra>, true},
    {"nio.sessionlessCnxnTimeout", show<&Config::first_frame_timeout>},
    {"clientTcpKeepAlive", show<&Config::keep_alive>},
    {"zabd.ioThreads", [](const Config& config) { return config.io_threads ? text(*config.io_threads) : "auto"; }},
    {"zabd.ioBatchMin", show<&Config::io_batch_min>},
    {"zabd.ioUring", show<&Config::io_uring>},
    {"4lw.commands.whitelist", show<&Config::words>},
    {"readonlymode.enabled", show<&Config::read_only_enabled>},
    {"client.portUnification", show<&Config::client_port_unified>},
    {"zabd.tlsTicketSeconds", show<&Config::tls_ticket_seconds>},
    {"client.certReload", show_part<&Config::client_tls, &tls::Options::reloads>},
    {"sslQuorumReloadCertFiles", show_part<&Config::quorum_tls, &tls::Options::reloads>},
    {"dataDir", show<&Config::data_dir>},
    {"dataLogDir", show<&Config::log_dir>, true},
    {"datadir.autocreate", show<&Config::create_directories>},
    {"snapCount", [](const Config& config) { return text(config.checkpoint.transactions); }},
    {"zabd.checkpoint.memoryMiB", [](const Config& config) { return mebibytes(config.checkpoint.bytes); }},
    {"zabd.checkpoint.logMiB", [](const Config& config) { return mebibytes(config.checkpoint.log_bytes); }},
    {"zabd.checkpoint.ageMs", [](const Config& config) { return text(config.checkpoint.age); }},
    {"zabd.checkpoint.quietMs", [](const Config& config) { return text(config.checkpoint.quiet); }},
    {"preAllocSize", [](const Config& config) { return text(config.log_segment_bytes >> 10); }},
    {"zabd.log.pacing", show<&Config::log_pacing>},
    {"fsync.warningthresholdms", show<&Config::slow_sync>},
    {"tickTime", show<&Config::tick>},
    {"minSessionTimeout", show<&Config::session_timeout_min>, true},
    {"maxSessionTimeout", show<&Config::session_timeout_max>, true},
    {"globalOutstandingLimit", show<&Config::outstanding_max>},
    {"zabd.eventHistoryMiB", [](const Config& config) { return mebibytes(config.event_history_bytes_max); }},
    {"zabd.memoryMaxMiB", [](const Config& config) { return mebibytes(config.memory_bytes_max); }},
    {"extendedTypesEnabled", show<&Config::ttl_nodes>},
    {"reconfigEnabled", show<&Config::reconfig_enabled>},
    {"enforceQuota", show<&Config::enforce_quota>},
    {"znode.container.checkIntervalMs", show<&Config::container_check_interval>},
    {"znode.container.maxPerMinute", show<&Config::containers_per_minute_max>},
    {"znode.container.maxNeverUsedIntervalMs", show<&Config::container_never_used_max>},
    {"skipACL", [](const Config& config) { return std::string(config.skip_acl ? "yes" : "no"); }},
    {"DigestAuthenticationProvider.enabled", show<&Config::digest_enabled>},
    {"DigestAuthenticationProvider.superDigest",
     [](const Config& config) { return hidden(!config.super_digest.empty()); }},
    {"enforce.auth.enabled", [](const Config& config) { return text(!config.enforced_schemes.empty()); }},
    {"enforce.auth.schemes", show<&Config::enforced_schemes>},
    {"DigestAuthenticationProvider.digestAlg", show<&Config::digest_algorithm>},
    {"zabd.failedLoginsMax", show<&Config::failed_logins_max>},
    {"multiAddress.enabled", show<&Config::multi_address>},
    {"observerMasterPort", show<&Config::observer_master_port>},
    {"localSessionsEnabled", show<&Config::local_sessions>},
    {"localSessionsUpgradingEnabled", show<&Config::local_sessions_upgrade>},
    {"db.autocreate", show<&Config::may_form_ensemble>},
    {"sslQuorum", show<&Config::ssl_quorum>},
    {"portUnification", show<&Config::quorum_port_unified>},
    {"zabd.silenceMs", show<&Config::silence>},
    {"zabd.leaderPriority", show<&Config::leader_priority>},
    {"zabd.holdMs", show<&Config::hold_max>, true},
    {"zabd.linearizableReads", show<&Config::linearizable_reads>},
    {"zabd.log.retainMiB", [](const Config& config) { return mebibytes(config.log_retain_bytes); }},
    {"zabd.epochCounterMax", show<&Config::epoch_counter_max>},
    {"zabd.zookeeperPasswords", show<&Config::zookeeper_passwords>},
    {"zabd.zookeeperCreate2", show<&Config::zookeeper_create2>},
    {"admin.enableServer", show_part<&Config::admin, &AdminConfig::enabled>},
    {"admin.serverAddress", show_part<&Config::admin, &AdminConfig::address>},
    {"admin.serverPort", show_part<&Config::admin, &AdminConfig::port>},
    {"admin.commandURL", show_part<&Config::admin, &AdminConfig::command_url>},
    {"admin.forceHttps", [](const Config& config) { return text(config.admin.tls && !config.admin.plain_too); }, true},
    {"zabd.admin.operatorToken", [](const Config& config) { return hidden(!config.admin.operator_token.empty()); }},
    {"zabd.admin.readerToken", [](const Config& config) { return hidden(!config.admin.reader_token.empty()); }},
    {"zabd.admin.operators", [](const Config& config) { return hidden(!config.admin.operators.empty()); }},
    {"zabd.admin.readers", [](const Config& config) { return hidden(!config.admin.readers.empty()); }},
    {"zabd.admin.hosts", show_part<&Config::admin, &AdminConfig::hosts>},
    {"zabd.admin.trustedProxies", show_part<&Config::admin, &AdminConfig::trusted_proxies>},
    {"zabd.admin.tlsCertificate", show_part<&Config::admin, &AdminConfig::tls_certificate>},
    {"zabd.admin.tlsKey", show_part<&Config::admin, &AdminConfig::tls_key>},
    {"metricsProvider.className",
     [](const Config& config) {
         return std::string("org.apache.zookeeper.metrics.") +
                (config.metrics.enabled ? "prometheus.PrometheusMetricsProvider" : "impl.DefaultMetricsProvider");
     }},
    {"metricsProvider.httpHost", show_part<&Config::metrics, &MetricsConfig::address>},
    {"metricsProvider.httpPort", show_part<&Config::metrics, &MetricsConfig::port>},
    {"audit.enable", show_part<&Config::audit, &AuditConfig::enabled>},
    {"zabd.audit.file",
     [](const Config& config) {
         return text(config.audit.file.empty() ? config.data_dir / "audit.log" : config.audit.file);
     },
     true},
    {"zabd.audit.fileMaxMiB", [](const Config& config) { return mebibytes(config.audit.file_bytes_max); }},
    {"zabd.audit.filesMax", show_part<&Config::audit, &AuditConfig::files_max>},
    {"admin.snapshot.enabled", show_part<&Config::backup, &BackupConfig::snapshot_enabled>},
    {"admin.restore.enabled", show_part<&Config::backup, &BackupConfig::restore_enabled>},
    {"admin.rateLimiterIntervalInMS", show_part<&Config::backup, &BackupConfig::command_interval>},
    {"zabd.backup.MiBPerSecond", show_part<&Config::backup, &BackupConfig::mebibytes_per_second>},
    {"zabd.archive.directory", show_part<&Config::backup, &BackupConfig::archive_directory>},
    {"zabd.archive.command", [](const Config& config) { return hidden(!config.backup.archive_command.empty()); }},
    {"zabd.archive.logIntervalMs", show_part<&Config::backup, &BackupConfig::log_interval>},
    {"zabd.archive.baseIntervalSeconds", show_part<&Config::backup, &BackupConfig::base_interval>},
    {"zabd.archive.keepHours", show_part<&Config::backup, &BackupConfig::keep_time>},
    {"zabd.archive.keepBases", show_part<&Config::backup, &BackupConfig::keep_bases>},
    {"zabd.archive.backlogMaxMiB", show_part<&Config::backup, &BackupConfig::log_mebibytes_max>},
    {"zabd.scrub.intervalSeconds", show_part<&Config::backup, &BackupConfig::scrub_interval>},
    {"zabd.scrub.MiBPerSecond", show_part<&Config::backup, &BackupConfig::scrub_mebibytes_per_second>},
    {"zabd.scrub.repair", show_part<&Config::backup, &BackupConfig::repairs>},
    {"zabd.slowRequestMs", show<&Config::slow_request>},
    {"zabd.logFormat", [](const Config& config) { return std::string(config.log_as_json ? "json" : "text"); }},
    {"zabd.takeOverTimeoutMs", show<&Config::hot_restart_timeout>},
};

// Keys without a single value in Config. They are shown only if they are set, with their text.
constexpr std::string_view kAsGiven[] = {"secureClientPort",
                                         "secureClientPortAddress",
                                         "ssl.",
                                         "zabd.limit.",
                                         "X509AuthenticationProvider.superUser",
                                         "authProvider.",
                                         "ensembleAuthName",
                                         "java.security.",
                                         "sasl.serverconfig",
                                         "security.auth_to_local",
                                         "zabd.sasl.usersFile",
                                         "sessionRequireClientSASLAuth",
                                         "allowSaslFailedClients",
                                         "superUser",
                                         "superUser.",
                                         "SASLAuthenticationProvider.superPassword",
                                         "kerberos.",
                                         "quorum.auth.",
                                         "admin.portUnification",
                                         "admin.needClientAuth",
                                         "zabd.admin.operatorCertificate.",
                                         "metricsProvider.httpsPort",
                                         "metricsProvider.ssl.",
                                         "server.",
                                         "group.",
                                         "weight.",
                                         "peerType",
                                         "initLimit",
                                         "syncLimit",
                                         "quorumListenOnAllIPs",
                                         "standaloneEnabled",
                                         "dynamicConfigFile",
                                         "zabd.admin.operatorTokenFile",
                                         "zabd.admin.readerTokenFile"};

bool shown_as_given(std::string_view key) {
    return std::ranges::any_of(
        kAsGiven, [&](std::string_view name) { return name.ends_with('.') ? key.starts_with(name) : key == name; });
}

std::string source_of(const Row& row, const GivenValues& given, const Overrides& overrides) {
    if (overridden(row.key, overrides)) return "command line";
    if (const auto line = given.find(row.key); line != given.end()) return line->second.place;
    // A token that comes from its own file, such as zabd.admin.readerTokenFile.
    if (const auto line = given.find(std::string(row.key) + "File"); line != given.end()) return line->second.place;
    return row.derived ? "derived" : "default";
}

}  // namespace

std::vector<Setting> settings_of(const Config& config, const GivenValues& given, const Overrides& overrides) {
    std::vector<Setting> settings;
    for (const auto& row : kRows) {
        settings.push_back({.key = row.key, .value = row.show(config), .source = source_of(row, given, overrides)});
    }
    for (const auto& [key, line] : given) {
        if (shown_as_given(key)) settings.push_back({.key = key, .value = line.value, .source = line.place});
    }
    return settings;
}

}  // namespace zabd::server
