#include "config/config.hpp"

#include "config/config_file.hpp"
#include "config/keys.hpp"
#include "tests/catch.hpp"

#include <filesystem>
#include <fstream>
#include <functional>

using namespace zabd;
using namespace zabd::config;
using namespace std::chrono_literals;
using Strings = std::vector<std::string>;

namespace {

constexpr auto kLeast = "dataDir=/d\nclientPort=2181\n";  // two lines

Config parsed(const std::string& more) {
    const auto config = parse_config(kLeast + more, "zoo.cfg");
    INFO((config ? "" : config.error().where));
    REQUIRE(config);
    return *config;
}

}  // namespace

TEST_CASE("what a file does not say has ZooKeeper's default", "[config]") {
    const auto config = parsed("");
    CHECK(config.data_dir == "/d");
    CHECK(config.log_dir == "/d");
    CHECK(config.client_port == 2181);
    CHECK(config.client_address.empty());
    CHECK(config.core.zab.tick == 3000ms);
    CHECK(config.core.sessions.timeout_min == 6000ms);
    CHECK(config.core.sessions.timeout_max == 60'000ms);
    CHECK(config.net.connections_per_address_max == 60);
    CHECK(config.net.connections_max == 0);
    CHECK(config.net.frame_bytes_max == 0xfffff);
    CHECK(config.net.first_frame_timeout == 10s);
    CHECK(config.core.outstanding_max == 16'000);
    CHECK(config.core.zab.counter_max == zab::kCounterMax);
    CHECK(config.words == std::set<std::string>{"srvr"});
    CHECK_FALSE(config.core.prepare.extended_types);
    CHECK(config.warnings.empty());
}

TEST_CASE("the embedded default listens on loopback only", "[config]") {
    const Config config;
    CHECK(config.client_address == "127.0.0.1");
    CHECK(config.client_port == 2181);
    CHECK(config.data_dir == "zabd-data");
    CHECK(config.core.zab.tick == 2000ms);
    CHECK(config.core.sessions.timeout_min == 4000ms);
    CHECK(config.core.sessions.timeout_max == 40'000ms);
}

TEST_CASE("keys that zabd acts on", "[config]") {
    struct Case {
        std::string line;
        std::function<bool(const Config&)> holds;
    };
    const auto c = GENERATE(values<Case>({
        {"clientPort=0", [](auto& got) { return got.client_port == 0; }},
        {"clientPort=65535", [](auto& got) { return got.client_port == 65535; }},
        {"clientPort: +2182", [](auto& got) { return got.client_port == 2182; }},
        {"clientPort=02181", [](auto& got) { return got.client_port == 2181; }},
        {"clientPortAddress=10.0.0.1", [](auto& got) { return got.client_address == "10.0.0.1"; }},
        {"clientPortAddress=[::1]", [](auto& got) { return got.client_address == "::1"; }},
        {"clientPortAddress=fe80::1%eth0", [](auto& got) { return got.client_address == "fe80::1%eth0"; }},
        {"clientPortAddress=0.0.0.0", [](auto& got) { return got.client_address.empty(); }},
        {"clientPortListenBacklog=50", [](auto& got) { return got.net.backlog == 50; }},
        {"maxClientCnxns=0", [](auto& got) { return got.net.connections_per_address_max == 0; }},
        {"maxClientCnxns=-1", [](auto& got) { return got.net.connections_per_address_max == 0; }},
        {"maxCnxns=7", [](auto& got) { return got.net.connections_max == 7; }},
        {"jute.maxbuffer=4194304",
         [](auto& got) { return got.net.frame_bytes_max == 4194304 && got.txn_bytes_extra == 4194304; }},
        {"jute.maxbuffer=0x400000", [](auto& got) { return got.net.frame_bytes_max == 4194304; }},
        {"jute.maxbuffer=#FFFFF", [](auto& got) { return got.net.frame_bytes_max == 0xfffff; }},
        {"snapCount=0X10", [](auto& got) { return got.checkpoint.transactions == 16; }},
        {"snapCount=010", [](auto& got) { return got.checkpoint.transactions == 8; }},
        {"snapCount=-0x10", [](auto& got) { return got.checkpoint.transactions == 2; }},
        {"jute.maxbuffer.extrasize=10", [](auto& got) { return got.txn_bytes_extra == 1024; }},
        {"nio.sessionlessCnxnTimeout=500", [](auto& got) { return got.net.first_frame_timeout == 500ms; }},
        {"clientTcpKeepAlive=true", [](auto& got) { return got.net.keep_alive; }},
        {"4lw.commands.whitelist=ruok, stat ,,mntr",
         [](auto& got) { return got.words == std::set<std::string>{"srvr", "ruok", "stat", "mntr"}; }},
        {"4lw.commands.whitelist=*", [](auto& got) { return got.words.contains("*"); }},
        {"dataDir=/elsewhere", [](auto& got) { return got.data_dir == "/elsewhere" && got.log_dir == "/elsewhere"; }},
        {"dataLogDir=/log", [](auto& got) { return got.data_dir == "/d" && got.log_dir == "/log"; }},
        {"datadir.autocreate=false", [](auto& got) { return !got.create_directories; }},
        {"snapCount=1", [](auto& got) { return got.checkpoint.transactions == 2; }},
        {"zabd.checkpoint.memoryMiB=2",
         [](auto& got) { return got.checkpoint.bytes == 2 << 20 && got.checkpoint.bytes_max == 5 << 20; }},
        {"zabd.checkpoint.logMiB=3", [](auto& got) { return got.checkpoint.log_bytes == 3 << 20; }},
        {"zabd.checkpoint.ageMs=4", [](auto& got) { return got.checkpoint.age == 4ms; }},
        {"zabd.checkpoint.quietMs=5", [](auto& got) { return got.checkpoint.quiet == 5ms; }},
        {"preAllocSize=2048", [](auto& got) { return got.log.segment_bytes == 2 << 20; }},
        {"preAllocSize=1", [](auto& got) { return got.log.segment_bytes == 1 << 20; }},
        {"fsync.warningthresholdms=20", [](auto& got) { return got.slow_sync == 20ms; }},
        {"tickTime=100",
         [](auto& got) { return got.core.sessions.timeout_min == 200ms && got.core.sessions.timeout_max == 2s; }},
        {"minSessionTimeout=10", [](auto& got) { return got.core.sessions.timeout_min == 10ms; }},
        {"minSessionTimeout=0", [](auto& got) { return got.core.sessions.timeout_min == 1ms; }},
        {"tickTime=2000000000", [](auto& got) { return got.core.sessions.timeout_max == 2'147'483'647ms; }},
        {"minSessionTimeout=-1", [](auto& got) { return got.core.sessions.timeout_min == 6s; }},
        {"maxSessionTimeout=90000", [](auto& got) { return got.core.sessions.timeout_max == 90s; }},
        {"globalOutstandingLimit=5", [](auto& got) { return got.core.outstanding_max == 5; }},
        {"extendedTypesEnabled=true", [](auto& got) { return got.core.prepare.extended_types; }},
        {"extendedTypesEnabled=TRUE", [](auto& got) { return got.core.prepare.extended_types; }},
        {"reconfigEnabled=true", [](auto& got) { return got.core.zab.reconfig_enabled; }},
        {"enforceQuota=true", [](auto& got) { return got.core.prepare.enforce_quota; }},
        {"zabd.firstTenants=shop, mail",
         [](auto& got) { return got.core.first_tenants == std::vector<std::string>{"shop", "mail"}; }},
        {"znode.container.checkIntervalMs=50", [](auto& got) { return got.core.reaper.interval == 50ms; }},
        {"znode.container.checkIntervalMs=60000",
         [](auto& got) { return got.core.reaper.ttl_nodes_wait_for_interval; }},
        {"znode.container.maxPerMinute=10000", [](auto& got) { return got.core.reaper.ttl_nodes_are_paced; }},
        {"znode.container.maxPerMinute=60", [](auto& got) { return got.core.reaper.per_minute_max == 60; }},
        {"znode.container.maxNeverUsedIntervalMs=9", [](auto& got) { return got.core.reaper.never_used_max == 9ms; }},
        {"DigestAuthenticationProvider.enabled=false",
         [](auto& got) { return !got.core.authentication.digest_enabled; }},
        {"DigestAuthenticationProvider.superDigest=super:tpUq/4Pn5A64fVZyQ0gOJ8ZWqkY=",
         [](auto& got) { return got.core.authentication.super_digest == "super:tpUq/4Pn5A64fVZyQ0gOJ8ZWqkY="; }},
        {"enforce.auth.enabled=true\nenforce.auth.schemes=digest, ip",
         [](auto& got) { return got.core.authentication.enforced_schemes == Strings{"digest", "ip"}; }},
        {"enforce.auth.schemes=digest", [](auto& got) { return got.core.authentication.enforced_schemes.empty(); }},
        {"readonlymode.enabled=true",
         [](auto& got) { return got.core.zab.serves_read_only && got.words.contains("isro"); }},
        {"tickTime=100", [](auto& got) { return got.core.hold_max == 100ms && got.core.holds_half_timeout; }},
        {"zabd.holdMs=0", [](auto& got) { return got.core.hold_max == 0ms && !got.core.holds_half_timeout; }},
        {"zabd.linearizableReads=true", [](auto& got) { return got.core.linearizable_reads; }},
        {"zabd.keeperFeatureFlags=-multi_read", [](auto& got) { return got.core.keeper_flags == 0xbfe0; }},
        {"zabd.keeperFeatureFlags=false", [](auto& got) { return !got.core.keeper_flags; }},
        {"zabd.eventHistoryMiB=0", [](auto& got) { return got.core.event_history_bytes_max == 0; }},
        {"zabd.ioThreads=0", [](auto& got) { return got.io_threads == 0U; }},
        {"zabd.ioThreads=auto", [](auto& got) { return !got.io_threads; }},
        {"zabd.ioBatchMin=1", [](auto& got) { return got.net.io_batch_min == 1; }},
        {"zabd.tlsTicketSeconds=0", [](auto& got) { return got.tls_ticket_seconds == 0; }},
        {"zabd.ioUring=false", [](auto& got) { return !got.net.io_uring; }},
        {"zabd.log.pacing=false", [](auto& got) { return !got.log.pacing; }},
        {"zabd.log.retainMiB=2", [](auto& got) { return got.log.retain_bytes == 2 << 20 && got.log_retain_is_set; }},
        {"zabd.epochCounterMax=1", [](auto& got) { return got.core.zab.counter_max == 1; }},
        {"zabd.epochCounterMax=4293918719", [](auto& got) { return got.core.zab.counter_max == zab::kCounterMax; }},
        {"zabd.linearizableReads=Yes", [](auto& got) { return got.core.linearizable_reads; }},
        {"zabd.zookeeperPasswords=yes", [](auto& got) { return got.core.sessions.zookeeper_passwords; }},
        {"zabd.zookeeperPasswords=no", [](auto& got) { return !got.core.sessions.zookeeper_passwords; }},
        {"reconfigEnabled=yes", [](auto& got) { return got.core.zab.reconfig_enabled; }},
        {"peerType=Participant", [](auto&) { return true; }},
        {"tickTime=1\ntickTime=500", [](auto& got) { return got.core.zab.tick == 500ms; }},
    }));
    CAPTURE(c.line);
    const auto config = parsed(c.line);
    CHECK(c.holds(config));
    CHECK(config.warnings.empty());
}

TEST_CASE("bad values are errors that name file, line, key and value", "[config]") {
    struct Case {
        std::string line, error;
    };
    const auto c = GENERATE(values<Case>({
        {"tickTime=abc", "zoo.cfg:3: tickTime=abc is not a number of ms"},
        {"tickTime=", "zoo.cfg:3: tickTime= is not a number of ms. Write one, or remove the line"},
        {"tickTime=0", "zoo.cfg:3: tickTime=0 is out of range (1 to 2147483647)"},
        {"zabd.tlsTicketSeconds=604801", "zoo.cfg:3: zabd.tlsTicketSeconds=604801 is out of range (0 to 604800)"},
        {"\n\ntickTime=2 s", "zoo.cfg:5: tickTime=2 s is not a number of ms. Write it without a unit: 2000"},
        {"tickTime=99999999999999999999", "zoo.cfg:3: tickTime=99999999999999999999 is not a number of ms"},
        {"clientPort=65536", "zoo.cfg:3: clientPort=65536 is out of range (0 to 65535)"},
        {"clientPort=http", "zoo.cfg:3: clientPort=http is not a number"},
        {"maxClientCnxns=many", "zoo.cfg:3: maxClientCnxns=many is not a number"},
        {"clientPort=2181 # of clients",
         "zoo.cfg:3: clientPort=2181 # of clients is not a number. Put the comment on a line of its own"},
        {"clientPortAddress=127.0.0.1:2181",
         "zoo.cfg:3: clientPortAddress=127.0.0.1:2181 is not a host name or IP address. Set the port in clientPort"},
        {"zabd.keeperFeatureFlags=-multi_read,try_remove",
         "zoo.cfg:3: zabd.keeperFeatureFlags=-multi_read,try_remove must be true, false, the flags to announce, or "
         "those to hide, each after a minus. The flags are filtered_list, multi_read, check_not_exists, "
         "create_if_not_exists, remove_recursive, multi_watches, check_stat, persistent_watches, create_with_stats, "
         "try_remove, list_with_stat_and_data"},
        {"reconfigEnabled=on", "zoo.cfg:3: reconfigEnabled=on is neither true nor false"},
        {"zabd.zookeeperPasswords=1", "zoo.cfg:3: zabd.zookeeperPasswords=1 is neither true nor false"},
        {"dataDir=", "zoo.cfg:3: dataDir= is empty. Set the directory for the data, such as dataDir=/var/lib/zabd"},
        {"minSessionTimeout=100\nmaxSessionTimeout=99",
         "zoo.cfg:3: minSessionTimeout=100 is greater than maxSessionTimeout=99. Lower the first or raise the second"},
        {"minSessionTimeout=70000",
         "zoo.cfg:3: minSessionTimeout=70000 is greater than maxSessionTimeout=60000. Lower the first or raise the "
         "second"},
        {"electionAlg=0", "zoo.cfg:3: electionAlg=0 is not supported. Write electionAlg=3 or remove the line"},
        {"initLimit=0", "zoo.cfg:3: initLimit=0 is out of range (1 to 2147483647)"},
        {"zabd.holdMs=-1", "zoo.cfg:3: zabd.holdMs=-1 is out of range (0 to 2147483647)"},
        {"zabd.epochCounterMax=0", "zoo.cfg:3: zabd.epochCounterMax=0 is out of range (1 to 4293918719)"},
        {"zabd.epochCounterMax=4293918720",
         "zoo.cfg:3: zabd.epochCounterMax=4293918720 is out of range (1 to 4293918719)"},
        {"quorumListenOnAllIPs=1", "zoo.cfg:3: quorumListenOnAllIPs=1 is neither true nor false"},
        {"peerType=boss", "zoo.cfg:3: peerType=boss is neither participant nor observer"},
        {"DigestAuthenticationProvider.superDigest=secret",
         "zoo.cfg:3: DigestAuthenticationProvider.superDigest=*** is not of the form "
         "user:base64(SHA-1(user:password))"},
        {"enforce.auth.enabled=true",
         "zoo.cfg:3: enforce.auth.enabled=true also needs a line such as enforce.auth.schemes=digest"},
        {"tickTime=\\u001b[31m\\n9", "zoo.cfg:3: tickTime=\\x1b[31m\\x0a9 is not a number of ms"},
    }));
    CAPTURE(c.line);
    const auto config = parse_config(kLeast + c.line, "zoo.cfg");
    REQUIRE_FALSE(config);
    CHECK(config.error().code == ErrorKind::kBadConfig);
    CHECK(config.error().where == c.error);
}

TEST_CASE("what would be dangerous to ignore is an error", "[config]") {
    struct Case {
        std::string line, error;
    };
    const auto c = GENERATE(values<Case>({
        {"client.portUnification=true",
         "zoo.cfg:3: client.portUnification needs ssl.keyStore.location: the server's key and certificate"},
        {"java.security.auth.login.config==file:/none",
         "zoo.cfg:3: java.security.auth.login.config: /none: cannot be read: No such file or directory. Correct "
         "the file, or do not name it if nobody uses SASL"},
        {"secureClientPort=2281\nssl.keyStore.location=/tls/key.pem",
         "zoo.cfg:3: secureClientPort needs ssl.trustStore.location, to verify the clients' certificates. Set "
         "ssl.clientAuth=none to serve clients without certificates"},
        {"sessionRequireClientSASLAuth=true",
         "zoo.cfg:3: sessionRequireClientSASLAuth needs users for SASL: set zabd.sasl.usersFile, or "
         "java.security.auth.login.config to a file with the section Server"},
        {"authProvider.1=com.example.Provider",
         "zoo.cfg:3: authProvider.1=com.example.Provider is a Java class, which zabd cannot load. Remove the line to "
         "serve without this authentication"},
        {"DigestAuthenticationProvider.digestAlg=SHA-7",
         "zoo.cfg:3: DigestAuthenticationProvider.digestAlg=SHA-7 is not a known hash, such as SHA1, SHA-256 or "
         "SHA3-256"},
        {"zabd.firstTenants=a,b,a", "zoo.cfg:3: zabd.firstTenants=a,b,a names a twice"},
        {"zabd.firstTenants=a/b",
         "zoo.cfg:3: zabd.firstTenants=a/b has a wrong name: 'a/b' is not a name for a tenant: use 1 to 64 letters, "
         "digits, '-' and '_'"},
        {"enforce.auth.schemes=key",
         "zoo.cfg:3: enforce.auth.schemes=key contains an unknown scheme: zabd supports only digest, ip, sasl, "
         "token and x509"},
        {"quorum.auth.serverRequireSasl=true",
         "zoo.cfg:3: quorum.auth.serverRequireSasl needs quorum.auth.learnerRequireSasl=true"},
        {"dynamicConfigFile=/x", "zoo.cfg:3: /x: cannot be read: No such file or directory"},
        {"quorum.auth.enableSasl=true",
         "zoo.cfg:3: quorum.auth.enableSasl needs credentials for SASL: set java.security.auth.login.config to a file "
         "with the section QuorumServer"},
        {"peerType=observer",
         "zoo.cfg:3: peerType=observer needs an ensemble. Add the server lines, or remove this line"},
        {"server.1=a:1:2:observer", "zoo.cfg: all servers are observers. At least one must be a participant"},
        {"zookeeper.skipACL=yes",
         "zoo.cfg:3: zookeeper.skipACL has no effect, but looks like a setting that controls access. Did you mean "
         "skipACL? Set that key in zoo.cfg, or remove this setting"},
        {"zookeeper.DigestAuthenticationProvider.superDigest=super:x",
         "zoo.cfg:3: zookeeper.DigestAuthenticationProvider.superDigest has no effect, but looks like a setting that "
         "controls access. Did you mean DigestAuthenticationProvider.superDigest? Set that key in zoo.cfg, or remove "
         "this setting"},
    }));
    CAPTURE(c.line);
    const auto config = parse_config(kLeast + c.line, "zoo.cfg");
    REQUIRE_FALSE(config);
    CHECK(config.error().where == c.error);
}

TEST_CASE("S-03: keys without effect, forceSync=no among them, are warned about by name", "[config]") {
    struct Case {
        std::string line, warning;
    };
    const auto c = GENERATE(values<Case>({
        {"commitLogCount=1", "zoo.cfg:3: commitLogCount has no effect: it is for the Java server's ensemble code"},
        {"zookeeper.snapCount=1",
         "zoo.cfg:3: zookeeper.snapCount has no effect, as in ZooKeeper: the prefix zookeeper. is only for JVM flags. "
         "Write snapCount or remove the line"},
        {"zookeeper.skipACL=no",
         "zoo.cfg:3: zookeeper.skipACL has no effect, as in ZooKeeper: the prefix zookeeper. is only for JVM flags. "
         "Write skipACL or remove the line"},
        {"snapCount=", "zoo.cfg:3: snapCount= is empty, so the default applies"},
        {"clientPortAddress=",
         "zoo.cfg:3: clientPortAddress= is empty, so only this machine can connect, as in ZooKeeper. Remove the line "
         "to listen on all addresses"},
        {"skipACL=true", "zoo.cfg:3: skipACL=true turns this option off, as in ZooKeeper: only 'yes' turns it on"},
        {"authProvider.1=org.apache.zookeeper.server.auth.KeyAuthenticationProvider",
         "zoo.cfg:3: authProvider.1=org.apache.zookeeper.server.auth.KeyAuthenticationProvider has no effect: zabd "
         "does not support this scheme yet, so no client will match ACLs that use it"},
        {"4lw.commands.whitelist=stat, rouk,mntr conf,*",
         "zoo.cfg:3: 4lw.commands.whitelist=stat, rouk,mntr conf,* has four-letter words that do not exist: 'rouk' "
         "'mntr conf'"},
        {"admin.portUnification=true\nssl.quorum.keyStore.location=/none",
         "zoo.cfg: admin.portUnification has no effect: /none: cannot be read: No such file or directory"},
        {"oraclePath=/o", "zoo.cfg:3: oraclePath has no effect: it is for a feature that zabd does not support yet"},
        {"observerMasterPort=none", "zoo.cfg:3: observerMasterPort=none is not a port, and has no effect"},
        {"leaderServes=no", "zoo.cfg:3: leaderServes=no has no effect: in zabd, the leader always serves clients"},
        {"autopurge.purgeInterval=1",
         "zoo.cfg:3: autopurge.purgeInterval has no effect: it is for ZooKeeper's snapshots and logs. zabd has its own "
         "files, and deletes old ones by itself"},
        {"ssl.context.supplier.class=com.example.Supplier",
         "zoo.cfg:3: ssl.context.supplier.class=*** has no effect: it is for Java's side of TLS, or "
         "zabd does not know it"},
        {"admin.somethingElse=1",
         "zoo.cfg:3: admin.somethingElse has no effect: it is for a feature that zabd does not support yet"},
        {"forceSync=no", "zoo.cfg:3: forceSync=no has no effect: zabd always fsyncs a write before it answers"},
        {"skipACL=yes", "zoo.cfg:3: skipACL=yes turns off ACLs: every client can read and change every node"},
        {"server.1=127.0.0.1:2888:3888", "zoo.cfg: there is only one server line, so this server is standalone"},
        {"extendedTypesEnabled=yes",
         "zoo.cfg:3: extendedTypesEnabled=yes turns this option off, as in ZooKeeper: only 'true' turns it on"},
        {"serverCnxnFactory=com.example.Factory",
         "zoo.cfg:3: serverCnxnFactory=com.example.Factory has no effect: zabd cannot load Java classes"},
        {"tikTime=2000", "zoo.cfg:3: tikTime is not a known key and has no effect. Did you mean tickTime?"},
        {"evil\\nkey=1", "zoo.cfg:3: evil\\x0akey is not a known key and has no effect"},
    }));
    CAPTURE(c.line);
    CHECK(parsed(c.line).warnings == Strings{c.warning});
}

TEST_CASE("a secure port without a key store stays closed", "[config]") {
    CHECK(parsed("secureClientPort=2281").closed_ports.at(0).text ==
          "zoo.cfg:3: secureClientPort stays closed: it needs ssl.keyStore.location, the server's key and certificate");
}

TEST_CASE("values that ask for what zabd does anyway pass without a word", "[config]") {
    const auto line = GENERATE(values<std::string>({
        "forceSync=yes",
        "skipACL=no",
        "electionAlg=3",
        "peerType=participant",
        "sslQuorum=false",
        "localSessionsEnabled=false",
        "admin.enableServer=false",
        "standaloneEnabled=true",
        "leaderServes=yes",
        "initLimit=10",
        "serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory",
        "authProvider.1=org.apache.zookeeper.server.auth.DigestAuthenticationProvider",
        "readonlymode.enabled=false",
    }));
    CAPTURE(line);
    CHECK(parsed(line).warnings.empty());
}

TEST_CASE("a file needs a data directory and a client port", "[config]") {
    CHECK(parse_config("clientPort=1", "zoo.cfg").error().where ==
          "zoo.cfg: dataDir is missing. Set the directory for the data, such as dataDir=/var/lib/zabd");
    CHECK(parse_config("dataDir=/d", "zoo.cfg").error().where ==
          "zoo.cfg: clientPort is missing. Set the port for clients, usually clientPort=2181");
    CHECK(parse_config("dataDir=/d\nsecureClientPort=2281", "zoo.cfg").error().where ==
          "zoo.cfg:2: secureClientPort needs ssl.keyStore.location: the server's key and certificate");
    CHECK(parse_config("dataDir=/d\nserver.1=a:1:2;2183", "zoo.cfg")->client_port == 2183);
    CHECK(parse_config("dataDir=/d\nserver.1=a:1:2:participant;0.0.0.0:2184", "zoo.cfg")->client_port == 2184);
}

TEST_CASE("what was warned about before an error is told as well", "[config]") {
    const auto [config, warnings, reread] = parse_with_flags("dataDir=/d\nclinetPort=2181\n", "zoo.cfg", {}, {});
    CHECK_FALSE(config);
    CHECK(warnings == Strings{"zoo.cfg:2: clinetPort is not a known key and has no effect. Did you mean clientPort?"});
}

TEST_CASE("flags of ZooKeeper's JVM count like lines of the file", "[config]") {
    const std::vector<JvmFlag> flags{
        {"-Xmx1g", "java.env:1"},
        {"-Dx.password=hush", "java.env:1"},
        {"-Djute.maxbuffer=0x400000", "java.env:2"},
        {"-Dzookeeper.snapCount=20", "java.env:3"},
        {"-Dzookeeper.maxCnxns=9", "java.env:3"},
        {"-Dzookeeper.maxCnxns=7", "SERVER_JVMFLAGS"},
        {"-Dzookeeper.nio.numWorkerThreads=3", "java.env:4"},
        {"-Dzookeeper.ssl.keyStore.password=pa$$`word", "java.env:5"},
        {"-Dzookeeper.tickTime=9", "java.env:6"},
    };
    const auto text = std::string(kLeast) + "snapCount=10\njute.maxbuffer=10\n";
    const auto config = parse_with_flags(text, "zoo.cfg", {}, flags).config.value();
    CHECK(config.net.frame_bytes_max == 4194304);  // ZooKeeper reads it from there alone
    CHECK(config.checkpoint.transactions == 10);
    CHECK(config.net.connections_max == 7);
    CHECK(config.core.zab.tick == 3s);
    CHECK(config.client_tls.key_store.password == "pa$$`word");
    CHECK(config.warnings ==
          Strings{
              "java.env:6: -Dzookeeper.tickTime has no effect, as in ZooKeeper. Set tickTime in zoo.cfg instead",
              "java.env:1: these flags have no effect, because zabd does not run on a JVM: -Xmx1g -Dx.password",
              "java.env:4: -Dzookeeper.nio.numWorkerThreads has no effect: it is for internals of the Java server",
          });
    const auto refused =
        parse_with_flags(kLeast, "zoo.cfg", {}, std::vector<JvmFlag>{{"-Dzookeeper.maxCnxns=x", "java.env:1"}});
    CHECK(refused.config.error().where == "java.env:1: -Dzookeeper.maxCnxns=x is not a number");
}

TEST_CASE("a file is read from disk, or told why not", "[config]") {
    const auto file = std::filesystem::temp_directory_path() / "zabd-config-test.cfg";
    std::ofstream{file} << kLeast;
    const auto config = read_config(file);
    REQUIRE(config);
    CHECK(config->file == file);
    std::filesystem::remove(file);

    const auto gone = read_config(file);
    REQUIRE_FALSE(gone);
    CHECK(gone.error().code == ErrorKind::kBadConfig);
    CHECK(gone.error().where == file.string() + ": cannot be read: No such file or directory");
    CHECK_FALSE(read_config(std::filesystem::temp_directory_path()));
}

TEST_CASE("no key is in the table twice, and each has an effect or a reason", "[config]") {
    std::set<std::string_view> names;
    for (const auto& key : config_keys().rows()) {
        CAPTURE(key.name);
        CHECK(names.insert(key.name).second);
        CHECK(key.has_effect() == (key.reason == nullptr));
        CHECK(config_keys().find(key.name) == &key);
    }
}
