#include "server/config/keys.hpp"

#include "server/config/key_values.hpp"
#include "server/config/keys_clients.hpp"
#include "server/config/keys_ensemble.hpp"
#include "server/config/keys_monitoring.hpp"
#include "server/config/keys_sasl.hpp"
#include "server/config/keys_tls.hpp"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <numeric>
#include <utility>
#include <vector>

namespace zabd::server {
namespace {

// --- values that are stored unchanged --------------------------------------------------------------------------------

enum class From { kParser, kProperty };  // how ZooKeeper reads the key: see Range::property

template <milliseconds Config::* member, std::int64_t min = 0, From from = From::kProperty>
KeyOutcome set_milliseconds(ConfigDraft& draft, std::string_view value) {
    const Range range{.min = min, .unit = " of ms", .property = from == From::kProperty};
    return with_number(value, range, [&](std::int64_t ms) { draft.config.*member = milliseconds{ms}; });
}

/// A limit. 0 and negative numbers mean no limit.
template <std::size_t Config::* member, From from>
KeyOutcome set_limit(ConfigDraft& draft, std::string_view value) {
    const Range range{.min = kAnyInt.min, .property = from == From::kProperty};
    return with_number(value, range, [&](std::int64_t limit) {
        draft.config.*member = static_cast<std::size_t>(std::max<std::int64_t>(limit, 0));
    });
}

/// A key that ZooKeeper reads as a Java property.
template <bool Config::* member>
KeyOutcome set_flag(ConfigDraft& draft, std::string_view value) {
    return with_flag(value, [&](bool yes) { draft.config.*member = yes; });
}

/// A key of zabd's own, or one that ZooKeeper reads only from zoo.cfg.
template <bool Config::* member>
KeyOutcome set_own_flag(ConfigDraft& draft, std::string_view value) {
    return with_bool(value, [&](bool yes) { return draft.config.*member = yes, accepted(); });
}

template <bool ConfigDraft::* member>
KeyOutcome set_bool(ConfigDraft& draft, std::string_view value) {
    return with_bool(value, [&](bool yes) { return draft.*member = yes, accepted(); });
}

template <int ConfigDraft::* member>
KeyOutcome set_ticks(ConfigDraft& draft, std::string_view value) {
    const Range range{.min = 1, .unit = " of ticks"};
    return with_number(value, range, [&](std::int64_t ticks) { draft.*member = static_cast<int>(ticks); });
}

template <Millis storage::CheckpointTriggers::* member>
KeyOutcome set_checkpoint_time(ConfigDraft& draft, std::string_view value) {
    return with_number(value, {.min = 1, .unit = " of ms"},
                       [&](std::int64_t ms) { draft.config.checkpoint.*member = Millis{ms}; });
}

template <tls::Options Config::* member>
KeyOutcome set_reload(ConfigDraft& draft, std::string_view value) {
    return with_flag(value, [&](bool yes) { (draft.config.*member).reloads = yes; });
}

KeyOutcome set_ticket_lifetime(ConfigDraft& draft, std::string_view value) {
    constexpr std::chrono::seconds kLifetimeMax = std::chrono::days{7};  // RFC 8446, 4.6.1
    return with_number(value, {.max = kLifetimeMax.count(), .unit = " of seconds"}, [&](std::int64_t lifetime) {
        draft.config.tls_ticket_seconds = static_cast<std::uint32_t>(lifetime);
    });
}

KeyOutcome set_log_format(ConfigDraft& draft, std::string_view value) {
    draft.config.log_as_json = value == "json";
    return value == "json" || value == "text" ? accepted() : error("is neither text nor json");
}

// Values that are used after the last line, by ConfigDraft::value().
KeyOutcome keep_text(ConfigDraft&, std::string_view) { return accepted(); }
KeyOutcome keep_flag(ConfigDraft&, std::string_view value) { return flag_of(value).outcome; }
KeyOutcome keep_bool(ConfigDraft&, std::string_view value) {
    return with_bool(value, [](bool) { return accepted(); });
}

// --- backups, the archive and the scrubber ---------------------------------------------------------------------------

/// For members that have the unit of their key.
template <auto kMember, std::int64_t kMin>
KeyOutcome set_backup_number(ConfigDraft& draft, std::string_view value) {
    using Number = std::remove_reference_t<decltype(draft.config.backup.*kMember)>;
    return with_number(value, {.min = kMin}, [&](std::int64_t n) { draft.config.backup.*kMember = Number(n); });
}

template <auto kMember>
KeyOutcome set_backup_flag(ConfigDraft& draft, std::string_view value) {
    return with_flag(value, [&](bool yes) { draft.config.backup.*kMember = yes; });
}

KeyOutcome set_archive_directory(ConfigDraft& draft, std::string_view value) {
    if (value.empty()) return error("is empty. Write a directory or remove the line");
    draft.config.backup.archive_directory = value;
    const auto& directory = draft.config.backup.archive_directory;
    if (std::error_code ignored; !std::filesystem::is_directory(directory, ignored))
        return warning("is not a directory. Nothing is archived until you create or mount it");
    if (::access(directory.c_str(), R_OK | W_OK | X_OK) == 0) return accepted();
    return warning(errno == EROFS ? "is read-only. Mount it for writing, and under systemd add it to ReadWritePaths"
                                  : "is not writable. The server's user must own it, with the same uid on all members");
}

KeyOutcome set_archive_command(ConfigDraft& draft, std::string_view value) {
    draft.config.backup.archive_command = value;
    const bool names_file = value.contains("%p") || value.contains("%f");
    return with_secret_value(names_file ? accepted() : error("has no %p, which stands for the file to archive"));
}

KeyOutcome set_repairs(ConfigDraft& draft, std::string_view value) {
    return with_bool(value, [&](bool yes) { return draft.config.backup.repairs = yes, accepted(); });
}

// --- the table -------------------------------------------------------------------------------------------------------

constexpr const char* kEnsemble = "it is for the Java server's ensemble code";
constexpr const char* kNotYet = "it is for a feature that zabd does not support yet";
constexpr const char* kSasl = "it is for Java's side of SASL, or zabd does not know it";
constexpr const char* kJava = "it is for internals of the Java server";
constexpr const char* kAdminConnections = "zabd closes each HTTP connection after its response";
constexpr const char* kMetricsInside = "it is for internals of the Java server's metrics";
constexpr const char* kAudit = "it is for the Java server's audit loggers. Set zabd.audit.file instead";
constexpr const char* kClient = "it is for Java clients";
constexpr const char* kLog = "it is for the Java server's log. Use the argument --log-level instead";
constexpr const char* kAlways = "zabd always works this way";
constexpr const char* kStorage =
    "it is for ZooKeeper's snapshots and logs. zabd has its own files, and deletes old ones by itself";

// In the order of docs/configuration.md. An exact name wins over a pattern, and the first matching pattern wins.
constexpr ConfigKey kKeys[] = {
    {"clientPort", set_client_port},
    {"clientPortAddress", set_client_address},
    {"clientPortListenBacklog", set_backlog},
    {"maxClientCnxns", set_limit<&Config::connections_per_address_max, From::kParser>},
    {"maxCnxns", set_limit<&Config::connections_max, From::kProperty>},
    {"jute.maxbuffer", set_frame_bytes},
    {"jute.maxbuffer.extrasize", set_extra_bytes},
    {"nio.sessionlessCnxnTimeout", set_milliseconds<&Config::first_frame_timeout, 1>},
    {"clientTcpKeepAlive", set_flag<&Config::keep_alive>},
    {"4lw.commands.whitelist", set_words},
    {"readonlymode.enabled", set_read_only_mode},
    {"secureClientPort", set_secure_port},
    {"secureClientPortAddress", set_secure_address},
    {"client.portUnification", set_flag<&Config::client_port_unified>},
    {"X509AuthenticationProvider.superUser", set_super_certificate},
    {"java.security.properties", keep_text},
    {"com.sun.net.ssl.checkRevocation", keep_flag},
    {"zabd.tlsTicketSeconds", set_ticket_lifetime},
    {"client.certReload", set_reload<&Config::client_tls>},
    {"sslQuorumReloadCertFiles", set_reload<&Config::quorum_tls>},
    {"dataDir", set_data_dir},
    {"dataLogDir", set_log_dir},
    {"datadir.autocreate", set_flag<&Config::create_directories>},
    {"snapCount", set_checkpoint_transactions},
    {"zabd.checkpoint.memoryMiB", set_checkpoint_memory},
    {"zabd.checkpoint.logMiB", set_checkpoint_log},
    {"zabd.checkpoint.ageMs", set_checkpoint_time<&storage::CheckpointTriggers::age>},
    {"zabd.checkpoint.quietMs", set_checkpoint_time<&storage::CheckpointTriggers::quiet>},
    {"preAllocSize", set_segment_bytes},
    {"zabd.ioThreads", set_io_threads},
    {"zabd.ioBatchMin", set_io_batch_min},
    {"zabd.ioUring", set_own_flag<&Config::io_uring>},
    {"zabd.log.pacing", set_own_flag<&Config::log_pacing>},
    {"fsync.warningthresholdms", set_milliseconds<&Config::slow_sync>},
    {"forceSync", check_force_sync},
    {"tickTime", set_milliseconds<&Config::tick, 1, From::kParser>},
    {"minSessionTimeout", set_session_timeout_min},
    {"maxSessionTimeout", set_session_timeout_max},
    {"globalOutstandingLimit", set_outstanding},
    {"zabd.eventHistoryMiB", set_event_history},
    {"zabd.memoryMaxMiB", set_memory_max},
    {"zabd.limit.*", add_limit_rule},
    {"extendedTypesEnabled", set_flag<&Config::ttl_nodes>},
    {"reconfigEnabled", set_reconfig},
    {"enforceQuota", set_flag<&Config::enforce_quota>},
    {"znode.container.checkIntervalMs", set_container_interval},
    {"znode.container.maxPerMinute", set_containers_per_minute},
    {"znode.container.maxNeverUsedIntervalMs", set_milliseconds<&Config::container_never_used_max>},
    {"skipACL", set_skip_acl},
    {"DigestAuthenticationProvider.enabled", set_flag<&Config::digest_enabled>},
    {"DigestAuthenticationProvider.superDigest", set_super_digest},
    {"DigestAuthenticationProvider.digestAlg", set_digest_algorithm},
    {"enforce.auth.enabled", set_enforce_auth},
    {"enforce.auth.schemes", set_enforced_schemes},
    {"authProvider.*", add_auth_provider},
    {"ensembleAuthName", set_ensemble_names},
    {"zabd.failedLoginsMax", set_limit<&Config::failed_logins_max, From::kParser>},
    {"java.security.auth.login.config", keep_text},
    {"java.security.krb5.conf", keep_text},
    {"sasl.serverconfig", keep_text},
    {"zabd.sasl.usersFile", read_sasl_users},
    {"sessionRequireClientSASLAuth", keep_flag},
    {"allowSaslFailedClients", keep_flag},
    {"superUser", add_super_user},
    {"superUser.*", add_super_user},
    {"SASLAuthenticationProvider.superPassword", set_super_password},
    {"kerberos.removeHostFromPrincipal", keep_flag},
    {"kerberos.removeRealmFromPrincipal", keep_flag},
    {"security.auth_to_local", keep_text},
    {"quorum.auth.enableSasl", keep_bool},
    {"quorum.auth.learnerRequireSasl", keep_bool},
    {"quorum.auth.serverRequireSasl", keep_bool},
    {"quorum.auth.learner.saslLoginContext", keep_text},
    {"quorum.auth.server.saslLoginContext", keep_text},
    {"quorum.auth.kerberos.servicePrincipal", keep_text},
    {"server.*", add_server},
    {"group.*", add_group},
    {"weight.*", set_weight},
    {"peerType", set_peer_type},
    {"initLimit", set_ticks<&ConfigDraft::init_limit>},
    {"syncLimit", set_ticks<&ConfigDraft::sync_limit>},
    {"quorumListenOnAllIPs", set_bool<&ConfigDraft::listen_on_all_ips>},
    {"multiAddress.enabled", set_flag<&Config::multi_address>},
    {"observerMasterPort", set_observer_master_port},
    {"localSessionsEnabled", set_own_flag<&Config::local_sessions>},
    {"localSessionsUpgradingEnabled", set_own_flag<&Config::local_sessions_upgrade>},
    {"standaloneEnabled", set_standalone},
    {"dynamicConfigFile", set_dynamic_file},
    {"zabd.leaderPriority", set_leader_priority},
    {"db.autocreate", set_flag<&Config::may_form_ensemble>},
    {"sslQuorum", set_own_flag<&Config::ssl_quorum>},
    {"portUnification", set_own_flag<&Config::quorum_port_unified>},
    {"zabd.silenceMs", set_silence},
    {"zabd.holdMs", set_hold},
    {"zabd.linearizableReads", set_own_flag<&Config::linearizable_reads>},
    {"zabd.log.retainMiB", set_log_retained},
    {"zabd.epochCounterMax", set_epoch_counter},
    {"zabd.zookeeperPasswords", set_own_flag<&Config::zookeeper_passwords>},
    {"zabd.zookeeperCreate2", set_own_flag<&Config::zookeeper_create2>},
    {"admin.enableServer", set_admin_enabled},
    {"admin.serverAddress", set_admin_address},
    {"admin.serverPort", set_admin_port},
    {"admin.commandURL", set_admin_command_url},
    {"zabd.admin.operatorToken", set_operator_token},
    {"zabd.admin.operatorTokenFile", set_operator_token_file},
    {"zabd.admin.readerToken", set_reader_token},
    {"zabd.admin.readerTokenFile", set_reader_token_file},
    {"zabd.admin.operators", set_operators},
    {"zabd.admin.readers", set_readers},
    {"zabd.admin.hosts", set_admin_hosts},
    {"zabd.admin.trustedProxies", set_trusted_proxies},
    {"zabd.admin.tlsCertificate", set_admin_certificate},
    {"zabd.admin.tlsKey", set_admin_key},
    {"admin.portUnification", keep_flag},
    {"admin.needClientAuth", keep_flag},
    {"zabd.admin.operatorCertificate.*", add_operator_certificate},
    {"metricsProvider.className", set_metrics_provider},
    {"metricsProvider.httpHost", set_metrics_address},
    {"metricsProvider.httpPort", set_metrics_port},
    {"metricsProvider.httpsPort", set_metrics_https_port},
    {"metricsProvider.ssl.*", set_metrics_tls},
    {"audit.enable", set_audit},
    {"zabd.audit.file", set_audit_file},
    {"zabd.audit.fileMaxMiB", set_audit_file_size},
    {"zabd.audit.filesMax", set_audit_files},
    {"admin.snapshot.enabled", set_backup_flag<&BackupConfig::snapshot_enabled>},
    {"admin.restore.enabled", set_backup_flag<&BackupConfig::restore_enabled>},
    {"admin.rateLimiterIntervalInMS", set_backup_number<&BackupConfig::command_interval, 0>},
    {"zabd.backup.MiBPerSecond", set_backup_number<&BackupConfig::mebibytes_per_second, 0>},
    {"zabd.archive.directory", set_archive_directory},
    {"zabd.archive.command", set_archive_command},
    {"zabd.archive.logIntervalMs", set_backup_number<&BackupConfig::log_interval, 10>},
    {"zabd.archive.baseIntervalSeconds", set_backup_number<&BackupConfig::base_interval, 1>},
    {"zabd.archive.keepHours", set_backup_number<&BackupConfig::keep_time, 0>},
    {"zabd.archive.keepBases", set_backup_number<&BackupConfig::keep_bases, 1>},
    {"zabd.archive.backlogMaxMiB", set_backup_number<&BackupConfig::log_mebibytes_max, 1>},
    {"zabd.scrub.intervalSeconds", set_backup_number<&BackupConfig::scrub_interval, 0>},
    {"zabd.scrub.MiBPerSecond", set_backup_number<&BackupConfig::scrub_mebibytes_per_second, 1>},
    {"zabd.scrub.repair", set_repairs},
    {"zabd.slowRequestMs", set_milliseconds<&Config::slow_request, 0, From::kParser>},
    {"zabd.logFormat", set_log_format},
    {"zabd.takeOverTimeoutMs", set_milliseconds<&Config::hot_restart_timeout, 100, From::kParser>},

    // Checked only: zabd works in one way.
    {"electionAlg", check_election},
    {"leaderServes", check_leader_serves},
    {"serverCnxnFactory", check_connection_factory},
    {"admin.forceHttps", set_admin_force_tls},

    // Known, but without an effect.
    {"connectToLearnerMasterLimit", nullptr, kEnsemble},
    {"observerMaster.sizeLimit", nullptr, kEnsemble},
    {"syncEnabled", nullptr, kEnsemble},
    {"observer.*", nullptr, kEnsemble},
    {"oraclePath", nullptr, kNotYet},
    {"multiAddress.*", nullptr, kEnsemble},
    {"tcpKeepAlive", nullptr, kEnsemble},
    {"cnxTimeout", nullptr, kEnsemble},
    {"quorumCnxnTimeoutMs", nullptr, kEnsemble},
    {"electionPortBindRetry", nullptr, kEnsemble},
    {"fastleader.*", nullptr, kEnsemble},
    {"leader.*", nullptr, kEnsemble},
    {"learner.*", nullptr, kEnsemble},
    {"follower.*", nullptr, kEnsemble},
    {"leaderConnectDelayDuringRetryMs", nullptr, kEnsemble},
    {"forward_learner_requests_to_commit_processor_disabled", nullptr, kEnsemble},
    {"maxConcurrentSnapSyncs", nullptr, kEnsemble},
    {"maxConcurrentDiffSyncs", nullptr, kEnsemble},
    {"maxTimeToWaitForEpoch", nullptr, kEnsemble},
    {"forceSnapshotSync", nullptr, kEnsemble},
    {"commitLogCount", nullptr, kEnsemble},
    {"snapshotSizeFactor", nullptr, kEnsemble},
    {"quorum.auth.*", nullptr, kSasl},
    {"quorum.cnxn.threads.size", nullptr, kEnsemble},
    {"quorumSync", nullptr, kAlways},
    {"outstandingHandshake.limit", nullptr, kJava},
    {"autopurge.*", nullptr, kStorage},
    {"snapSizeLimitInKb", nullptr, kStorage},
    {"txnLogSizeLimitInKb", nullptr, kStorage},
    {"snapshot.*", nullptr, kStorage},
    {"serializeLastProcessedZxid.enabled", nullptr, kStorage},
    {"digest.enabled", nullptr, kStorage},
    {"closeSessionTxn.enabled", nullptr, kStorage},
    {"flushDelay", nullptr, kStorage},
    {"maxWriteQueuePollTime", nullptr, kStorage},
    {"maxBatchSize", nullptr, kStorage},
    {"emulate353TTLNodes", nullptr, kStorage},
    {"enableEagerACLCheck", nullptr, kNotYet},
    {"request_*", nullptr, kNotYet},
    {"requestThrottle*", nullptr, kNotYet},
    {"requestStale*", nullptr, kNotYet},
    {"throttled_op_wait_time", nullptr, kNotYet},
    {"throttledOpWaitTime", nullptr, kNotYet},
    {"largeRequest*", nullptr, kNotYet},
    {"connection_throttle_*", nullptr, kNotYet},
    {"connectionMaxTokens", nullptr, kNotYet},
    {"connectionTokenFill*", nullptr, kNotYet},
    {"connectionFreezeTime", nullptr, kNotYet},
    {"connectionDrop*", nullptr, kNotYet},
    {"connectionDecreaseRatio", nullptr, kNotYet},
    {"admin.idleTimeout", nullptr, kAdminConnections},
    {"admin.*", nullptr, kNotYet},
    {"metricsProvider.*", nullptr, kMetricsInside},
    {"audit.*", nullptr, kAudit},
    {"IPAuthenticationProvider.usexforwardedfor", nullptr, kNotYet},
    {"ssl.quorum.*", set_quorum_tls},
    {"ssl.*", set_client_tls},
    {"fips-mode", nullptr, kJava},
    {"letAnySaslUserDoX", nullptr, kNotYet},
    {"kerberos.*", nullptr, kSasl},
    {"server.realm", nullptr, kSasl},
    {"sasl.*", nullptr, kSasl},
    {"requireKerberosConfig", nullptr, kSasl},
    {"kinit", nullptr, kSasl},
    {"maxResponseCacheSize", nullptr, kJava},
    {"maxGetChildrenResponseCacheSize", nullptr, kJava},
    {"commitProcessor.*", nullptr, kJava},
    {"nio.*", nullptr, kJava},
    {"netty.*", nullptr, kJava},
    {"advancedFlowControlEnabled", nullptr, kJava},
    {"watchManagerName", nullptr, kJava},
    {"watcherClean*", nullptr, kJava},
    {"maxInProcessingDeadWatchers", nullptr, kJava},
    {"bitHashCacheSize", nullptr, kJava},
    {"intBufferStartingSizeBytes", nullptr, kJava},
    {"messageTracker.*", nullptr, kJava},
    {"pathStats.*", nullptr, kJava},
    {"jvm.*", nullptr, kJava},
    {"jmx.*", nullptr, kJava},
    {"client.secure", nullptr, kClient},
    {"clientCnxnSocket", nullptr, kClient},
    {"request.timeout", nullptr, kClient},
    {"disableAutoWatchReset", nullptr, kClient},
    {"log.*", nullptr, kLog},
    {"root.logger", nullptr, kLog},
    {"console.threshold", nullptr, kLog},
    {"tracelog.*", nullptr, kLog},
};

bool matches(std::string_view pattern, std::string_view name) {
    if (!pattern.ends_with('*')) return pattern == name;
    pattern.remove_suffix(1);
    return name.size() > pattern.size() && name.starts_with(pattern);
}

/// Keys that have an effect in zoo.cfg, but that ZooKeeper ignores as -Dzookeeper.KEY.
constexpr std::string_view kIgnoredAsFlag[] = {
    "clientPort",
    "clientPortAddress",
    "clientPortListenBacklog",
    "maxClientCnxns",
    "secureClientPort",
    "secureClientPortAddress",
    "dataDir",
    "dataLogDir",
    "tickTime",
    "minSessionTimeout",
    "maxSessionTimeout",
    "server.*",
    "group.*",
    "weight.*",
    "initLimit",
    "syncLimit",
    "peerType",
    "electionAlg",
    "standaloneEnabled",
    "quorumListenOnAllIPs",
    "dynamicConfigFile",
    "reconfigEnabled",
    "sslQuorum",
    "quorum.auth.*",
    "localSessionsEnabled",
    "localSessionsUpgradingEnabled",
    "observerMasterPort",
    "metricsProvider.*",
    "jute.maxbuffer",
    "zabd.*",
    "readonlymode.enabled",
    "znode.container.*",
};

/// Keys that control authentication or ACLs.
constexpr std::string_view kAccessKeys[] = {
    "skipACL",
    "DigestAuthenticationProvider.*",
    "enforce.auth.*",
    "sessionRequireClientSASLAuth",
    "quorum.auth.*",
    "sslQuorum",
    "secureClientPort",
    "client.portUnification",
    "ssl.*",
    "X509AuthenticationProvider.superUser",
};

/// The edit distance: how many characters to change, insert or delete.
std::size_t edit_distance(std::string_view from, std::string_view to) {
    std::vector<std::size_t> row(to.size() + 1);
    std::iota(row.begin(), row.end(), std::size_t{0});
    for (std::size_t i = 0; i < from.size(); ++i) {
        auto diagonal = std::exchange(row[0], i + 1);
        for (std::size_t j = 0; j < to.size(); ++j) {
            const auto changed = diagonal + (from[i] == to[j] ? 0 : 1);
            diagonal = row[j + 1];
            row[j + 1] = std::min({changed, row[j] + 1, diagonal + 1});
        }
    }
    return row.back();
}

}  // namespace

std::span<const ConfigKey> config_keys() { return kKeys; }

const ConfigKey* find_config_key(std::string_view name) {
    const auto exact = std::ranges::find(kKeys, name, &ConfigKey::name);
    if (exact != std::end(kKeys)) return exact;
    const auto pattern = std::ranges::find_if(kKeys, [&](const ConfigKey& key) { return matches(key.name, name); });
    return pattern == std::end(kKeys) ? nullptr : pattern;
}

std::string_view similar_config_key(std::string_view name) {
    constexpr std::size_t kEditsMax = 2;
    constexpr std::size_t kNameMin = 5;  // shorter names are similar to too many keys
    constexpr std::size_t kNameMax = 100;
    if (name.size() < kNameMin || name.size() > kNameMax) return {};
    const auto edits = [&](const ConfigKey& key) { return edit_distance(name, key.name); };
    const auto nearest = std::ranges::min_element(kKeys, {}, edits);
    return edits(*nearest) <= kEditsMax ? nearest->name : std::string_view();
}

bool is_ignored_as_flag(std::string_view name) {
    return std::ranges::any_of(kIgnoredAsFlag, [&](std::string_view pattern) { return matches(pattern, name); });
}

bool controls_access(std::string_view name) {
    return std::ranges::any_of(kAccessKeys, [&](std::string_view pattern) { return matches(pattern, name); });
}

}  // namespace zabd::server
