#include "config/keys.hpp"

#include "base/properties.hpp"
#include "config/checks/tls_checks.hpp"
#include "config/special_values.hpp"

#include <algorithm>
#include <string>
#include <string_view>

namespace zabd::config {
namespace {

constexpr const char* kAsAbove = "";  // the key shares the previous key's line in the manual

void add_client_keys(KeyTable& keys, ConfigDraft& draft) {
    auto& config = draft.config;
    keys.begin_section("Clients");
    keys.add("clientPort", as_port(draft.port).shown_by(as_port(config.client_port).show),
             "port for clients; 0 takes a free one. Not needed with `secureClientPort`, or if the member's `server.N` "
             "line has one",
             {.no_prefixed_flag = true, .default_text = "required"});
    keys.add(
        "clientPortAddress", as_client_address(config.client_address),
        "address to bind the client port to. The key with an empty value means 127.0.0.1",
        {.no_prefixed_flag = true, .controls_access = true, .may_be_empty = true, .default_text = "all addresses"});
    keys.add("clientPortListenBacklog", as_number(config.net.backlog, {.min = kIntMin}),
             "connections that wait to be accepted; negative: the system's maximum", {.no_prefixed_flag = true});
    keys.add("maxClientCnxns", as_number(config.net.connections_per_address_max, {.min = kIntMin, .raised_to = 0}),
             "maximum connections from one IP address; 0: no limit", {.no_prefixed_flag = true});
    keys.add("maxCnxns", as_number(config.net.connections_max, {.min = kIntMin, .raised_to = 0, .property = true}),
             "maximum connections in total; 0: as [file descriptors](limits.md#file-descriptors) allow");
    keys.add("jute.maxbuffer",
             as_number(config.net.frame_bytes_max, {.min = 1, .unit = "bytes", .property = true, .usual_min = 64}),
             "maximum request size in bytes, which also limits the [size of a "
             "znode](limits.md#maximum-sizes-and-jutemaxbuffer). [In a mixed ensemble](migration.md#mixed-ensembles), "
             "only `-Djute.maxbuffer` raises it for writes",
             {.no_prefixed_flag = true, .bare_flag = true});
    keys.add("jute.maxbuffer.extrasize",
             as_number(config.txn_bytes_extra, {.unit = "bytes", .raised_to = 1024, .property = true})
                 .noted_in(draft.has_txn_bytes_extra),
             "bytes by which a transaction may exceed that size; at least 1024",
             {.derived = true, .default_text = "as `jute.maxbuffer`"});
    keys.add("nio.sessionlessCnxnTimeout", as_millis(config.net.first_frame_timeout, {.min = 1, .property = true}),
             "timeout for a connection's first request");
    keys.add("clientTcpKeepAlive", as_flag(config.net.keep_alive), "send TCP keep-alive probes");
    keys.add("zabd.ioThreads", as_io_threads(config.io_threads),
             "[I/O threads](performance.md#io-threads) for clients, 0 to 64. `auto` is two fewer than the CPUs that "
             "the cgroup and the affinity mask allow, and at most 6");
    keys.add("zabd.ioBatchMin", as_number(config.net.io_batch_min, {.min = 1, .max = 128}),
             "if fewer sockets are ready, the core thread serves them itself; 1 to 128");
    keys.add("zabd.ioUring", as_bool(config.net.io_uring),
             "use [io_uring](performance.md#io_uring) if possible. Set `false` if a system call filter would kill the "
             "process");
    keys.add("4lw.commands.whitelist", as_four_letter_words(config.words),
             "allowed [four-letter words](monitoring.md#four-letter-words-4lw-ruok-stat-mntr), besides `srvr`, `admn` "
             "and `hlth`; `*`: all",
             {.controls_access = true, .may_be_empty = true, .allow_list = true});
    keys.add("readonlymode.enabled", as_flag(config.core.zab.serves_read_only),
             "read-only mode: serve reads without a quorum; also allows `isro`",
             {.no_prefixed_flag = true, .bare_flag = true});
    keys.add("serverCnxnFactory", as_checked(check_connection_factory),
             "a class other than ZooKeeper's NIO or Netty factory gives a warning", {.checked = true});
}

void add_tls_keys(KeyTable& keys, ConfigDraft& draft) {
    auto& config = draft.config;
    keys.begin_section("[TLS](security.md#tls-and-mtls)");
    keys.add("secureClientPort", as_port(config.secure_port),
             "port for TLS, which also needs `ssl.keyStore.location` and `ssl.trustStore.location` "
             "([example](security.md#tls-and-mtls)). Without `clientPort`, or with `clientPort=0`, no plain port "
             "opens. With `clientPort` but no key store it stays closed, with a warning",
             {.no_prefixed_flag = true, .controls_access = true, .as_given = true});
    keys.add("secureClientPortAddress", as_listening_address(config.secure_address, "secureClientPort"),
             "address to bind the TLS port to",
             {.no_prefixed_flag = true, .controls_access = true, .as_given = true, .default_text = "all addresses"});
    keys.add("client.portUnification", as_flag(config.net.tls_on_plain_port), "accept TLS on `clientPort` too",
             {.controls_access = true});
    keys.add(
        "ssl.*", as_tls(config.client_tls),
        "for clients: `ssl.keyStore.location`, `.password`, `.passwordPath`, `.type`; the same of `ssl.trustStore`; "
        "`ssl.clientAuth` (`need` for mTLS, the default; `want`; `none`); `ssl.enabledProtocols` (`TLSv1.2`, "
        "`TLSv1.3`; older ones stay off); `ssl.ciphersuites`; [`ssl.crl`, "
        "`ssl.ocsp`](security.md#certificate-revocation-crl-and-ocsp). With `ssl.clientHostnameVerification=true`, a "
        "client's certificate must name its IP address. `ssl.context.supplier.class` is an error",
        {.default_text = ""});
    keys.add("ssl.quorum.*", as_tls(config.quorum_tls),
             "the same for members. `ssl.quorum.hostnameVerification=false` accepts certificates for any host; "
             "`ssl.quorum.clientHostnameVerification=false` does so only for incoming connections",
             {.default_text = ""});
    keys.add("X509AuthenticationProvider.superUser", as_text(config.core.authentication.super_certificate),
             "subject of the super user's certificate", {.controls_access = true, .as_given = true});
    // RFC 8446, 4.6.1, allows seven days.
    keys.add("zabd.tlsTicketSeconds", as_number(config.tls_ticket_seconds, {.max = 604'800, .unit = "seconds"}),
             "lifetime of the tickets for [session resumption](security.md#session-resumption), at most 604800. `0` "
             "turns it off. Give all members the same value");
    keys.add("client.certReload", as_flag(config.client_tls.reloads), "reload rotated certificates without a restart",
             {.controls_access = true, .restricts = true});
    keys.add("sslQuorumReloadCertFiles", as_flag(config.quorum_tls.reloads), kAsAbove,
             {.controls_access = true, .restricts = true});
    keys.add("java.security.properties", as_text(draft.java_security_file),
             "with TLS, a file that disables algorithms is an error. It has no other effect",
             {.bare_flag = true, .controls_access = true, .as_given = true});
    keys.add("com.sun.net.ssl.checkRevocation", as_flag(draft.java_checks_revocation),
             "with TLS, `true` needs `ssl.crl` or `ssl.quorum.crl` to be set",
             {.bare_flag = true, .controls_access = true, .restricts = true, .checked = true});
    for (const std::string prefix : {"ssl.", "ssl.quorum.", "metricsProvider.ssl."}) {
        for (const auto& store : {prefix + "keyStore.", prefix + "trustStore."}) {
            keys.mark(store + "location", {.controls_access = true});
            for (const auto* part : {"password", "passwordPath", "type"})
                keys.mark(store + part, {.controls_access = true, .may_be_empty = true});
        }
        keys.mark(prefix + "clientAuth", {.controls_access = true, .may_be_empty = true});
        for (const auto* name : {"enabledProtocols", "protocol", "authProvider", "context.supplier.class"})
            keys.mark(prefix + name, {.controls_access = true});
        keys.mark(prefix + "ciphersuites", {.controls_access = true, .allow_list = true});
        for (const auto* flag : {"hostnameVerification", "clientHostnameVerification", "crl", "ocsp"})
            keys.mark(prefix + flag, {.controls_access = true, .restricts = true});
    }
    keys.mark("metricsProvider.ssl.need.client.auth", {.controls_access = true, .restricts = true});
}

void add_data_keys(KeyTable& keys, Config& config) {
    keys.begin_section("Data");
    keys.add("dataDir",
             as_data_directory(config.data_dir, "Set the directory for the data, such as dataDir=/var/lib/zabd"),
             "directory of the checkpoint and `myid`", {.no_prefixed_flag = true, .default_text = "required"});
    keys.add("dataLogDir",
             as_data_directory(config.log_dir, "Set a directory, or remove the line to keep the log in dataDir"),
             "directory of the transaction log (WAL). A dedicated disk makes writes faster. Existing data must be "
             "[moved](operations.md#move-the-transaction-log-to-a-dedicated-disk)",
             {.no_prefixed_flag = true, .derived = true, .default_text = "as `dataDir`"});
    keys.add("datadir.autocreate", as_flag(config.create_directories), "create missing directories");
    keys.add("snapCount",
             as_number(config.checkpoint.transactions,
                       {.min = kIntMin, .unit = "transactions", .raised_to = 2, .property = true}),
             "write the checkpoint after this many transactions, at least 2. Prefer the next four keys",
             {.default_text = "none"});
    keys.add("zabd.checkpoint.memoryMiB", as_number(config.checkpoint.bytes, {.min = 1, .unit = "MiB"}),
             "write the checkpoint when this much data has changed. It takes up to 2.5 times as much memory. The "
             "default [grows with the tree](internals/storage.md#write-amplification)");
    keys.add("zabd.checkpoint.logMiB", as_number(config.checkpoint.log_bytes, {.min = 1, .unit = "MiB"}),
             "write the checkpoint when a restart would replay this much transaction log");
    keys.add("zabd.checkpoint.ageMs", as_millis(config.checkpoint.age, {.min = 1}),
             "write the checkpoint when a change has waited this long");
    keys.add("zabd.checkpoint.quietMs", as_millis(config.checkpoint.quiet, {.min = 1}),
             "write the checkpoint after this time without changes");
    keys.add("preAllocSize",
             as_number(config.log.segment_bytes,
                       {.min = 1, .unit = "KB", .raised_to = 1 << 10, .lowered_to = 1 << 20, .property = true}),
             "size of a transaction log segment in KB, from 1024 to 1048576");
    keys.add("zabd.log.pacing", as_bool(config.log.pacing),
             "[delay the group commit](internals/storage.md#pacing) if fsyncs keep stalling or more writes are due; "
             "writes wait up to 1 ms longer");
    keys.add("fsync.warningthresholdms", as_millis(config.slow_sync, {.property = true}),
             "log a warning if an fsync takes longer", {.bare_flag = true});
    keys.add("forceSync", as_checked(check_force_sync),
             "`no` gives a warning: zabd always fsyncs before it acknowledges a write", {.checked = true});
}

void add_session_keys(KeyTable& keys, Config& config) {
    auto& core = config.core;
    keys.begin_section("Sessions and requests");
    keys.add("tickTime", as_millis(core.zab.tick, {.min = 1, .usual_min = 10}),
             "length of a tick. Sessions expire at multiples of it", {.no_prefixed_flag = true});
    keys.add("minSessionTimeout", as_millis(core.sessions.timeout_min, {.min = -1}),
             "bounds of the [session timeout](operations.md#session-timeouts) that clients negotiate",
             {.no_prefixed_flag = true, .derived = true, .default_text = "2 ticks"});
    keys.add("maxSessionTimeout", as_millis(core.sessions.timeout_max, {.min = -1, .usual_min = 100}), kAsAbove,
             {.no_prefixed_flag = true, .derived = true, .default_text = "20 ticks"});
    keys.add("globalOutstandingLimit",
             as_number(core.outstanding_max, {.min = 1, .unit = "requests", .property = true}),
             "requests in flight at which further writes are delayed by [backpressure](limits.md#backpressure); "
             "ZooKeeper's default is 1000");
    keys.add("zabd.eventHistoryMiB", as_number(core.event_history_bytes_max, {.max = 1024, .unit = "MiB"}),
             "memory for events that [persistent watches have "
             "missed](reference/differences.md#persistent-watches-addwatch-after-a-reconnect); 0: off");
    keys.add("zabd.memoryMaxMiB", as_number(config.memory_bytes_max, {.min = 64, .unit = "MiB", .or_zero = true}),
             "the [memory limit](limits.md#memory-and-heap-size), at least 64; 0: the system's");
    keys.add("zabd.limit.*", as_limit_rule(core.limit_rules),
             "a named [rate limit or other limit](limits.md#rate-limits-for-tenants)", {.controls_access = true});
    keys.add("extendedTypesEnabled", as_flag(core.prepare.extended_types), "allow TTL nodes");
    keys.add("reconfigEnabled", as_bool(core.zab.reconfig_enabled),
             "allow [dynamic reconfiguration](operations.md#add-remove-or-replace-a-server), which rewrites `zoo.cfg`",
             {.no_prefixed_flag = true});
    keys.add("enforceQuota", as_flag(core.prepare.enforce_quota),
             "refuse writes over a hard quota, also without tenants", {.controls_access = true, .restricts = true});
    keys.mark("znode.container.*", {.no_prefixed_flag = true, .bare_flag = true});
    keys.mark("znode.container.", {.bare_flag = true});
    keys.add(
        "znode.container.checkIntervalMs",
        as_millis(core.reaper.interval, {.min = 1, .property = true}).noted_in(core.reaper.ttl_nodes_wait_for_interval),
        "time between searches for empty containers. If set, expired TTL nodes wait for these searches too");
    keys.add("znode.container.maxPerMinute",
             as_number(core.reaper.per_minute_max, {.min = 1, .unit = "nodes", .property = true})
                 .noted_in(core.reaper.ttl_nodes_are_paced),
             "most containers to delete in a minute. TTL nodes count if this key or the previous one is set");
    keys.add("znode.container.maxNeverUsedIntervalMs", as_millis(core.reaper.never_used_max, {.property = true}),
             "lifetime of containers that never had a child; 0: unlimited");
}

void add_access_keys(KeyTable& keys, ConfigDraft& draft) {
    auto& config = draft.config;
    auto& authentication = config.core.authentication;
    const auto enforced = [&authentication] { return boolean_text(!authentication.enforced_schemes.empty()); };
    keys.begin_section("[Access](security.md)");
    keys.add("skipACL", as_skip_acl(config.core.prepare.check_acls), "`yes`: do not check ACLs",
             {.controls_access = true, .may_be_empty = true});
    keys.mark("DigestAuthenticationProvider.*", {.controls_access = true});
    keys.add("DigestAuthenticationProvider.enabled", as_flag(authentication.digest_enabled),
             "accept the scheme `digest`");
    keys.add("DigestAuthenticationProvider.superDigest", as_digest(authentication.super_digest),
             "the super user, as `user:base64(SHA-1(user:password))`");
    keys.mark("enforce.auth.*", {.controls_access = true});
    keys.add("enforce.auth.enabled", as_flag(draft.enforce_auth).shown_by(enforced),
             "refuse clients without an identity of `enforce.auth.schemes`", {.restricts = true});
    keys.add("enforce.auth.schemes", as_list(authentication.enforced_schemes, check_scheme),
             "a list of `digest`, `ip`, `sasl`, `token`, `x509`");
    keys.add("DigestAuthenticationProvider.digestAlg", as_digest_algorithm(authentication.digest_algorithm),
             "hash of all digests, such as `SHA-256`. ACLs made with another one no longer match");
    keys.add(
        "authProvider.*", as_auth_provider(config.auth_providers),
        "ZooKeeper's SASL and X.509 classes allow ACLs of their schemes, even if nobody can authenticate that way. Its "
        "ensemble class enables the next key. Its other classes give a warning, and custom classes an error",
        {.controls_access = true, .may_be_empty = true});
    keys.add("ensembleAuthName", as_list(config.ensemble_names),
             "names of this ensemble. A client that sends another with the scheme `ensemble` is disconnected",
             {.controls_access = true, .as_given = true, .default_text = "any"});
    keys.add("zabd.firstTenants", as_first_tenants(config.core.first_tenants),
             "a list of names. A new ensemble starts with a read-only root and these [tenants](tenants.md), each as "
             "after `zabctl tenant add NAME`. It has no effect on a tree that has nodes",
             {.controls_access = true});
    keys.add("zabd.failedLoginsMax", as_number(authentication.failed_logins_max, {.min = kIntMin, .raised_to = 0}),
             "[failed authentication attempts](security.md#failed-logins) per address and minute; 0: no limit",
             {.controls_access = true});
}

void add_sasl_keys(KeyTable& keys, ConfigDraft& draft) {
    auto& config = draft.config;
    keys.begin_section("[SASL](security.md#sasl)");
    keys.add("java.security.auth.login.config", as_text(draft.sasl.jaas_file), "the JAAS file",
             {.bare_flag = true, .controls_access = true, .as_given = true});
    keys.add("java.security.krb5.conf", as_text(config.sasl.kerberos_file), "configuration of Kerberos",
             {.bare_flag = true, .as_given = true, .default_text = "the machine's"});
    keys.add("sasl.serverconfig", as_text(draft.sasl.client_section), "JAAS section for clients",
             {.controls_access = true, .as_given = true});
    keys.add("zabd.sasl.usersFile", as_users_file(draft.sasl.passwords), "file of `user:password` lines for DIGEST-MD5",
             {.controls_access = true});
    keys.add("sessionRequireClientSASLAuth", as_flag(draft.sasl.required),
             "refuse clients that have not authenticated with SASL",
             {.controls_access = true, .restricts = true, .as_given = true});
    keys.add("allowSaslFailedClients", as_flag(config.core.authentication.sasl_may_fail),
             "keep clients connected after SASL authentication fails, unless it is required",
             {.controls_access = true, .as_given = true});
    keys.add("superUser", as_item_of(config.core.authentication.super_users), "SASL ids of super users",
             {.controls_access = true});
    keys.add("superUser.*", as_item_of(config.core.authentication.super_users), kAsAbove, {.controls_access = true});
    keys.add("SASLAuthenticationProvider.superPassword", as_text(draft.sasl.super_password).secret(),
             "password of the DIGEST-MD5 user `super`, who matches every `sasl` ACL",
             {.controls_access = true, .as_given = true});
    keys.add("kerberos.removeHostFromPrincipal", as_flag(config.sasl.ids.removes_host),
             "shorten the [ids of principals](security.md#kerberos-principals-and-auth_to_local)", {.as_given = true});
    keys.add("kerberos.removeRealmFromPrincipal", as_flag(config.sasl.ids.removes_realm), kAsAbove, {.as_given = true});
    keys.add("security.auth_to_local", as_text(draft.sasl.name_rules), "rules that map principals to short names",
             {.as_given = true, .default_text = "the default realm alone"});
    keys.mark("quorum.auth.*", {.no_prefixed_flag = true});
    keys.add("quorum.auth.enableSasl", as_bool(draft.sasl.between_members),
             "enable SASL authentication between members", {.controls_access = true, .as_given = true});
    keys.add("quorum.auth.learnerRequireSasl", as_bool(draft.sasl.logs_in), "authenticate to other members",
             {.controls_access = true, .as_given = true});
    keys.add("quorum.auth.serverRequireSasl", as_bool(config.sasl.members_must_authenticate),
             "refuse members that do not authenticate", {.controls_access = true, .as_given = true});
    keys.add("quorum.auth.learner.saslLoginContext", as_text(draft.sasl.learner_section), "JAAS sections for members",
             {.controls_access = true, .as_given = true});
    keys.add("quorum.auth.server.saslLoginContext", as_text(draft.sasl.server_section), kAsAbove,
             {.controls_access = true, .as_given = true});
    keys.add("quorum.auth.kerberos.servicePrincipal", as_text(draft.sasl.member_principal),
             "the other members' principal; `_HOST` is the server line's host",
             {.controls_access = true, .as_given = true});
}

void add_ensemble_keys(KeyTable& keys, ConfigDraft& draft) {
    auto& config = draft.config;
    auto& core = config.core;
    keys.begin_section("Ensemble");
    keys.add("server.*", as_ensemble_line(draft.ensemble, "server."),
             "[members and quorums](configuration.md#server-lines-groups-and-weights)", {.no_prefixed_flag = true});
    keys.add("group.*", as_ensemble_line(draft.ensemble, "group."), kAsAbove, {.no_prefixed_flag = true});
    keys.add("weight.*", as_ensemble_line(draft.ensemble, "weight."), kAsAbove, {.no_prefixed_flag = true});
    keys.add("peerType", as_peer_type(draft.peer_type_observer), "participant or observer; the server line wins",
             {.no_prefixed_flag = true, .default_text = "participant"});
    keys.add("initLimit", as_number(draft.init_limit, {.min = 1, .unit = "ticks"}),
             "ticks for a member to receive its leader's state. Progress restarts the count",
             {.no_prefixed_flag = true, .as_given = true, .default_text = "required in an ensemble"});
    keys.add("syncLimit", as_number(draft.sync_limit, {.min = 1, .unit = "ticks"}),
             "ticks without a message after which member and leader disconnect",
             {.no_prefixed_flag = true, .as_given = true, .default_text = "required in an ensemble"});
    keys.add("quorumListenOnAllIPs", as_bool(draft.listen_on_all_ips), "listen for members on all addresses",
             {.no_prefixed_flag = true, .as_given = true});
    keys.add("multiAddress.enabled", as_flag(core.zab.multi_address), "allow several addresses in a server line");
    keys.add("observerMasterPort", as_observer_master_port(config.observer_master_port),
             "port for [ZooKeeper's observers](reference/differences.md#observer-masters); 0: none",
             {.no_prefixed_flag = true});
    keys.add(
        "localSessionsEnabled", as_bool(config.local_sessions),
        "[sessions stay global](reference/differences.md#local-sessions). With `localSessionsEnabled` alone, a session "
        "cannot create ephemeral nodes at the member where it began",
        {.no_prefixed_flag = true});
    keys.add("localSessionsUpgradingEnabled", as_bool(config.local_sessions_upgrade), kAsAbove,
             {.no_prefixed_flag = true});
    keys.add("standaloneEnabled", as_bool(config.standalone_enabled),
             "`false`: a single participant is an ensemble, and needs `myid`, `initLimit` and `syncLimit`",
             {.no_prefixed_flag = true, .as_given = true});
    keys.add("db.autocreate", as_flag(core.zab.autocreate),
             "`false`: a new ensemble needs the [file `initialize`](operations.md#bootstrap-a-new-ensemble)");
    keys.add("zabd.wantedMembersFile", as_path(config.wanted_members_file),
             "a file of `server` lines. The leader [adds and removes "
             "members](operations.md#declare-the-members-in-a-file) as most voters' files ask");
    keys.add("sslQuorum", as_bool(config.ssl_quorum), "connect to other members with mutual TLS (mTLS)",
             {.no_prefixed_flag = true, .controls_access = true});
    keys.add("portUnification", as_bool(config.quorum_port_unified), "accept members with TLS and without");
    // Members send ten heartbeats a second.
    keys.add("zabd.silenceMs", as_millis(core.zab.silence, {.min = 300, .or_zero = true}),
             "heartbeat timeout, after which members [detect a failed "
             "leader](operations.md#failover-and-network-partitions), and a leader the loss of its quorum. At least "
             "300. A shorter `syncLimit` comes first; 0: only `syncLimit` counts");
    keys.add("zabd.leaderPriority", as_number(core.zab.priority, {.max = 255}),
             "up to 255; [the highest leads](operations.md#preferred-leader)");
    const auto hold_time = [&core] {
        return core.holds_half_timeout ? "half the session timeout" : std::to_string(core.hold_max.count());
    };
    keys.add("zabd.holdMs", as_millis(core.hold_max).shown_by(hold_time),
             "how long a member without a leader [keeps its clients "
             "connected](reference/zoo-cfg.md#hold-time-without-a-leader)",
             {.derived = true, .default_text = "half the session timeout"});
    keys.add("zabd.linearizableReads", as_bool(core.linearizable_reads),
             "a quorum confirms every read, as after `sync`, except in read-only mode");
    keys.add("zabd.keeperFeatureFlags", as_keeper_flags(core.keeper_flags),
             "which of Keeper's operations ClickHouse may use: `true`, `false`, or [single "
             "flags](reference/clickhouse-keeper.md#feature-flags)");
    keys.add("zabd.log.retainMiB",
             as_number(config.log.retain_bytes, {.unit = "MiB"}).noted_in(config.log_retain_is_set),
             "transaction log to retain, so that members that were down can catch up without a snapshot. If set, it "
             "also replaces the [2.5 GiB](internals/storage.md#retention) that may be kept for feeds");
    keys.add("zabd.epochCounterMax",
             as_number(core.zab.counter_max, {.min = 1, .max = zab::kCounterMax, .unit = "transactions"}),
             "transactions after which the leader begins a new epoch. Lower it only for tests");
    keys.add("zabd.zookeeperPasswords", as_bool(core.sessions.zookeeper_passwords),
             "beside ZooKeeper members, use [their session passwords](security.md#sessions)");
    keys.add("zabd.zookeeperCreate2", as_bool(core.zab.zookeeper.create2_in_multi),
             "send ZooKeeper members [`create2` in a multi](migration.md#mixed-ensembles). **Only if all are 3.7.2, "
             "3.8.2, 3.9.0 or later:** older ones lose such writes");
    keys.add("dynamicConfigFile", as_text(draft.dynamic_file),
             "file with the `server`, `group` and `weight` lines, which `zoo.cfg` then must not have. Its name ends "
             "with their version",
             {.no_prefixed_flag = true, .as_given = true});
    keys.add("electionAlg", as_checked(check_election), "must be 3", {.no_prefixed_flag = true, .checked = true});
    keys.add("leaderServes", as_checked(check_leader_serves), "`no` is a warning: a leader always serves",
             {.checked = true});
}

void add_admin_keys(KeyTable& keys, ConfigDraft& draft) {
    auto& admin = draft.config.admin;
    const auto only_https = [&admin] { return boolean_text(admin.tls && !admin.plain_too); };
    keys.begin_section("[HTTP endpoint](admin.md)");
    keys.add("admin.enableServer", as_flag(admin.enabled),
             "serve the admin UI, the JSON API and ZooKeeper's AdminServer commands", {.controls_access = true});
    keys.add("admin.serverAddress", as_host(admin.address, "admin.serverPort"),
             "address to bind the endpoint to. Beyond loopback, callers need "
             "[credentials](security.md#roles-on-the-http-endpoint)",
             {.controls_access = true});
    keys.add("admin.serverPort", as_port(admin.port).noted_in(admin.port_given),
             "0 takes a free port. A port in use is an error only if the key is set");
    keys.add("admin.commandURL", as_text(admin.command_url).checked_by(check_command_url),
             "path of ZooKeeper's commands");
    keys.add("admin.forceHttps", as_flag(draft.admin_tls_wanted).shown_by(only_https),
             "speak only [HTTPS](security.md#https)", {.controls_access = true, .restricts = true, .derived = true});
    keys.add("admin.idleTimeout", as_millis(admin.idle_timeout, {.min = kIntMin, .raised_to = 0, .property = true}),
             "ms after which a connection without a request is closed; 0: never");
    keys.mark("zabd.admin.*", {.controls_access = true});
    keys.add("zabd.admin.operatorToken", as_token(admin.operators.tokens[0]),
             "each role's token, 16 to 512 characters. If operators have none, the server "
             "[generates one](security.md#the-generated-token)");
    keys.add("zabd.admin.readerToken", as_token(admin.readers.tokens[0]), kAsAbove);
    keys.add("zabd.admin.applicationToken", as_token(admin.applications.tokens[0]), kAsAbove);
    const auto token_file = [](RoleCredentials& role) { return as_token_file(role.tokens, role.token_file); };
    keys.add("zabd.admin.operatorTokenFile", token_file(admin.operators),
             "files with these tokens. A change needs no restart");
    keys.add("zabd.admin.readerTokenFile", token_file(admin.readers), kAsAbove);
    keys.add("zabd.admin.applicationTokenFile", token_file(admin.applications), kAsAbove);
    keys.add("zabd.admin.operators", as_digests(admin.operators.users), "lists of `user:base64(SHA-1(user:password))`");
    keys.add("zabd.admin.readers", as_digests(admin.readers.users), kAsAbove);
    keys.add("zabd.admin.applications", as_digests(admin.applications.users), kAsAbove);
    keys.add("zabd.admin.monitors", as_list(admin.monitors, check_network),
             "IP addresses or networks that may read metrics without credentials", {.may_be_empty = true});
    keys.add("zabd.admin.anonymousReaders", as_list(admin.anonymous_readers, check_network),
             "IP addresses or networks that have the role reader without credentials, unless clients must authenticate",
             {.may_be_empty = true});
    keys.add("zabd.admin.hosts", as_host_names(admin.hosts), "further names for the `Host` header",
             {.may_be_empty = true});
    keys.add("zabd.admin.trustedProxies", as_list(admin.trusted_proxies, check_network),
             "IP addresses or networks of [reverse proxies](admin.md#behind-a-reverse-proxy) whose `X-Forwarded-For` "
             "counts");
    keys.add("zabd.admin.tlsCertificate", as_path(admin.tls_certificate),
             "PEM files of a certificate chain and its key. They turn HTTPS on");
    keys.add("zabd.admin.tlsKey", as_path(admin.tls_key), kAsAbove);
    keys.add("admin.portUnification", as_flag(draft.admin_port_unified),
             "speak both HTTPS and HTTP. Not with `zabd.admin.tlsCertificate`", {.as_given = true});
    keys.add("admin.needClientAuth", as_flag(draft.admin_needs_certificate),
             "require mTLS. [Roles](security.md#roles-on-the-http-endpoint) says what a client certificate may do",
             {.controls_access = true, .restricts = true, .as_given = true});
    keys.add("zabd.admin.teamPort", as_number(admin.team_port, {.min = 1, .max = UINT16_MAX}),
             "a further HTTPS port, with the address and stores of `secureClientPort`, at which a client's certificate "
             "or an application's issued token has the role application: "
             "[teams help themselves](tenants.md#help-yourself) there");
    keys.add("zabd.admin.operatorCertificate.*", as_item_of(admin.operators.certificates).checked_by(check_subject),
             "subject of a certificate that grants this role");
    keys.add("zabd.admin.readerCertificate.*", as_item_of(admin.readers.certificates).checked_by(check_subject),
             kAsAbove);
    keys.add("zabd.admin.applicationCertificate.*",
             as_item_of(admin.applications.certificates).checked_by(check_subject), kAsAbove);
}

void add_monitoring_keys(KeyTable& keys, Config& config) {
    const auto audit_file = [&config] {
        return (config.audit.file.empty() ? config.data_dir / "audit.log" : config.audit.file).string();
    };
    keys.begin_section("[Monitoring](monitoring.md)");
    keys.mark("metricsProvider.*", {.no_prefixed_flag = true});
    keys.add("metricsProvider.className", as_metrics_provider(config.metrics.enabled),
             "`org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider` opens a port for metrics, without "
             "credentials");
    keys.add("metricsProvider.httpHost", as_host(config.metrics.address, "metricsProvider.httpPort"),
             "address to bind the metrics port to", {.controls_access = true, .default_text = "all addresses"});
    keys.add("metricsProvider.httpPort", as_metrics_port(config.metrics.port, config.metrics.plain),
             "port for Prometheus; -1: none");
    keys.add("metricsProvider.httpsPort", as_metrics_port(config.metrics.https_port),
             "a port for HTTPS. Without its stores it stays closed, with a warning. With this key or a "
             "`metricsProvider.ssl.keyStore.location`, the plain port opens only if set too",
             {.controls_access = true, .as_given = true});
    keys.add("metricsProvider.ssl.*", as_metrics_tls(config.metrics.tls),
             "key store and trust store of that port. Scrapers need a client certificate unless "
             "`metricsProvider.ssl.need.client.auth=false`",
             {.default_text = "as `ssl.*`"});
    keys.add("audit.enable", as_flag(config.audit.enabled), "write the audit log");
    keys.add("zabd.audit.file", as_path(config.audit.file).shown_by(audit_file), "path of the audit log",
             {.derived = true, .default_text = "`audit.log` in `dataDir`"});
    keys.add("zabd.audit.fileMaxMiB", as_number(config.audit.file_bytes_max, {.min = 1, .max = 1 << 20, .unit = "MiB"}),
             "size at which it is rotated");
    keys.add("zabd.audit.filesMax", as_number(config.audit.files_max, {.max = 10'000, .unit = "files"}),
             "rotated files to keep");
}

void add_backup_keys(KeyTable& keys, Config& config) {
    auto& backup = config.backup;
    keys.begin_section("[Backup](backup.md)");
    keys.add("admin.snapshot.enabled", as_flag(backup.snapshot_enabled),
             "operators may fetch all data, whatever the ACLs", {.controls_access = true});
    keys.add("admin.restore.enabled", as_flag(backup.restore_enabled), "operators may call `restore`",
             {.controls_access = true});
    keys.add("admin.rateLimiterIntervalInMS", as_number(backup.command_interval),
             "minimum time between calls of `snapshot`, or of `restore`");
    keys.add("zabd.backup.MiBPerSecond", as_number(backup.mebibytes_per_second),
             "rate limit for backups, snapshots and base backups; 0: no limit");
    keys.add("zabd.archive.store", as_text(backup.archive_store).checked_by(check_archive_store),
             "[bucket](backup.md#buckets) of the archive for point-in-time recovery, such as `s3://bucket/zk`");
    keys.add("zabd.archive.environmentFile",
             as_path(backup.archive_environment_file, "Write a file or remove the line"),
             "`NAME=value` lines with the credentials of the store or the command; read at each use");
    keys.add(
        "zabd.archive.directory",
        as_path(backup.archive_directory, "Write a directory or remove the line").checked_by(check_archive_directory),
        "directory of the archive");
    keys.add("zabd.archive.command", as_text(backup.archive_command).checked_by(check_archive_command).secret(),
             "shell command that archives each finished file; `%p` is the file's name");
    keys.add("zabd.archive.logIntervalMs", as_number(backup.log_interval, {.min = 10}),
             "how often the WAL is archived");
    keys.add("zabd.archive.baseIntervalSeconds", as_number(backup.base_interval, {.min = 1}),
             "time between base backups");
    keys.add("zabd.archive.keepHours", as_number(backup.keep_time),
             "retention: how far back point-in-time recovery reaches");
    keys.add("zabd.archive.keepBases", as_number(backup.keep_bases, {.min = 1}), "base backups to keep, however old");
    keys.add("zabd.archive.backlogMaxMiB", as_number(backup.log_mebibytes_max, {.min = 1}),
             "maximum transaction log to retain for an archive or a backup that lags");
    keys.add("zabd.scrub.intervalSeconds", as_number(backup.scrub_interval),
             "time between [corruption checks](internals/storage.md#consistency-checks) of the files; 0: never");
    keys.add("zabd.scrub.MiBPerSecond", as_number(backup.scrub_mebibytes_per_second, {.min = 1}),
             "rate limit for these checks");
    keys.add("zabd.scrub.repair", as_bool(config.core.zab.repairs),
             "a server repairs its data automatically. `false`: while it runs, it only reports the fault, and exits "
             "with code 3 if its data directory is stale");
}

void add_process_keys(KeyTable& keys, Config& config) {
    keys.begin_section("Logging and hot restart");
    keys.add("zabd.slowRequestMs", as_millis(config.core.slow_request), "log requests that take longer; 0: off");
    keys.add("zabd.logFormat", as_log_format(config.log_as_json),
             "`json`: log [JSON lines](operations.md#logging-and-the-log-level)");
    keys.add("zabd.takeOverTimeoutMs", as_millis(config.hot_restart_timeout, {.min = 100}),
             "timeout for a [hot restart](operations.md#hot-restart), and again for its preload. Raise it if a large "
             "tree takes longer to load");
}

void add_ignored_keys(KeyTable& keys) {
    keys.begin_section("No effect");
    keys.ignore("Java's ensemble code", "it is for the Java server's ensemble code",
                "connectToLearnerMasterLimit observerMaster.sizeLimit multiAddress.* syncEnabled observer.* "
                "tcpKeepAlive cnxTimeout quorumCnxnTimeoutMs electionPortBindRetry fastleader.* leader.* learner.* "
                "follower.* leaderConnectDelayDuringRetryMs forward_learner_requests_to_commit_processor_disabled "
                "maxConcurrentSnapSyncs maxConcurrentDiffSyncs maxTimeToWaitForEpoch forceSnapshotSync commitLogCount "
                "snapshotSizeFactor quorum.cnxn.threads.size");
    keys.ignore("always on", "zabd always works this way", "quorumSync");
    keys.ignore(
        "ZooKeeper's files. zabd removes its old files by itself",
        "it is for ZooKeeper's snapshots and logs. zabd has its own files, and deletes old ones by itself",
        "autopurge.* snapSizeLimitInKb txnLogSizeLimitInKb snapshot.* serializeLastProcessedZxid.enabled "
        "digest.enabled closeSessionTxn.enabled flushDelay maxWriteQueuePollTime maxBatchSize emulate353TTLNodes");
    keys.ignore("features that zabd lacks", "it is for a feature that zabd does not support yet",
                "oraclePath enableEagerACLCheck request_* requestThrottle* requestStale* throttled_op_wait_time "
                "throttledOpWaitTime largeRequest* connection_throttle_* connectionMaxTokens connectionTokenFill* "
                "connectionFreezeTime connectionDrop* connectionDecreaseRatio admin.* letAnySaslUserDoX "
                "IPAuthenticationProvider.usexforwardedfor");
    keys.ignore("Java's metrics", "it is for internals of the Java server's metrics", "metricsProvider.*");
    keys.ignore("Java's audit loggers", "it is for the Java server's audit loggers. Set zabd.audit.file instead",
                "audit.*");
    keys.ignore("Java's side of SASL", "it is for Java's side of SASL, or zabd does not know it",
                "quorum.auth.* kerberos.* server.realm sasl.* requireKerberosConfig kinit");
    keys.ignore("Java's internals", "it is for internals of the Java server",
                "outstandingHandshake.limit maxResponseCacheSize maxGetChildrenResponseCacheSize commitProcessor.* "
                "nio.* netty.* advancedFlowControlEnabled watchManagerName watcherClean* maxInProcessingDeadWatchers "
                "bitHashCacheSize intBufferStartingSizeBytes messageTracker.* pathStats.* jvm.* jmx.*");
    keys.ignore("Java's FIPS mode, which also skips the host name check between members",
                "zabd verifies the members' host names unless you set ssl.quorum.hostnameVerification=false",
                "fips-mode");
    keys.ignore("Java clients", "it is for Java clients",
                "client.secure clientCnxnSocket request.timeout disableAutoWatchReset");
    keys.ignore("Java's log; see `--log-level`",
                "it is for the Java server's log. Use the argument --log-level instead",
                "log.* root.logger console.threshold tracelog.*");
}

/// Whether an argument of the command line replaces the key.
bool overridden(std::string_view key, const Overrides& overrides) {
    if (key == "clientPort") return overrides.client_port.has_value();
    if (key == "clientPortAddress") return overrides.client_address.has_value();
    return (key == "dataDir" || key == "dataLogDir") && overrides.data_dir.has_value();
}

std::string source_of(const ConfigKey& key, const GivenValues& given, const Overrides& overrides) {
    if (overridden(key.name, overrides)) return "command line";
    if (const auto line = given.find(key.name); line != given.end()) return line->second.place;
    // A token that comes from its own file, such as zabd.admin.readerTokenFile.
    if (const auto line = given.find(std::string(key.name) + "File"); line != given.end()) return line->second.place;
    return key.traits.derived ? "derived" : "default";
}

}  // namespace

KeyTable keys_of(ConfigDraft& draft) {
    KeyTable keys;
    keys.mark("zabd.*", {.no_prefixed_flag = true});
    add_client_keys(keys, draft);
    add_tls_keys(keys, draft);
    add_data_keys(keys, draft.config);
    add_session_keys(keys, draft.config);
    add_access_keys(keys, draft);
    add_sasl_keys(keys, draft);
    add_ensemble_keys(keys, draft);
    add_admin_keys(keys, draft);
    add_monitoring_keys(keys, draft.config);
    add_backup_keys(keys, draft.config);
    add_process_keys(keys, draft.config);
    add_ignored_keys(keys);
    return keys;
}

const KeyTable& config_keys() {
    // Never destroyed, because a detached thread may still read the file while the process exits.
    static auto* const unused = new ConfigDraft;
    static const auto* const keys = new KeyTable(keys_of(*unused));
    return *keys;
}

std::vector<Setting> settings_of(const Config& config, const GivenValues& given, const Overrides& overrides) {
    ConfigDraft draft;
    draft.config = config;
    const auto keys = keys_of(draft);
    std::vector<Setting> settings;
    for (const auto& key : keys.rows()) {
        if (!key.is_always_shown()) continue;
        settings.push_back(
            {.key = std::string(key.name), .value = key.value.show(), .source = source_of(key, given, overrides)});
    }
    for (const auto& [name, line] : given) {
        const auto* key = keys.find(name);
        if (key == nullptr || key->is_always_shown() || key->traits.checked) continue;
        settings.push_back({.key = name, .value = line.value, .source = line.place});
    }
    return settings;
}

std::vector<Setting> settings_in_force(const Config& at_start, const zab::Configuration& members,
                                       const MemoryBudget& budget) {
    auto settings = at_start.settings;
    const auto correct = [&](const std::string& key, const std::string& value, const char* source) {
        const auto found = std::ranges::find(settings, key, &Setting::key);
        if (found == settings.end() && !value.empty()) return settings.push_back({key, value, source});
        if (found != settings.end() && found->value != value) *found = {key, value, source};
    };
    correct("zabd.checkpoint.memoryMiB", std::to_string(budget.checkpoint.bytes >> 20), "derived");
    if (!at_start.ensemble || !at_start.is_from_reconfig(members.version())) return settings;
    std::erase_if(settings, [](const Setting& one) {
        return one.key.starts_with("server.") || one.key.starts_with("group.") || one.key.starts_with("weight.");
    });
    for (const auto& line : parse_properties(lines_text_of(members.lines), "").value_or(std::vector<Property>()))
        correct(line.key, line.value, "reconfig");
    auto now = at_start;
    now.set_members(members);
    correct("clientPort", as_port(now.client_port).show(), "reconfig");
    correct("clientPortAddress", now.client_address, "reconfig");
    correct("secureClientPort", as_port(now.secure_port).show(), "reconfig");
    return settings;
}

}  // namespace zabd::config
