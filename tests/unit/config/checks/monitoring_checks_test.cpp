// The keys of the HTTP endpoint, of metrics and audit; and what is told of all keys.
#include "base/host_port.hpp"
#include "config/config.hpp"
#include "config/derived_options.hpp"
#include "config/keys.hpp"
#include "tests/catch.hpp"

#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <functional>

using namespace zabd;
using namespace zabd::config;
using namespace std::chrono_literals;
using Strings = std::vector<std::string>;

namespace {

constexpr auto kLeastKeys = "dataDir=/d\nclientPort=2181\n";  // two lines
constexpr auto kToken = "0123456789abcdef";
const std::string kHash = "bjkZ9W+M82HUZ9xb8/Oy4cmJGfg=";  // 28 characters, as each SHA-1 has

Result<Config> parse(const std::string& more, const Overrides& overrides = {}) {
    return parse_config(kLeastKeys + more, "zoo.cfg", overrides);
}

Config parsed_keys(const std::string& more, const Overrides& overrides = {}) {
    const auto config = parse(more, overrides);
    INFO((config ? "" : config.error().where));
    REQUIRE(config);
    return *config;
}

Setting setting(const Config& config, const std::string& key) {
    for (const auto& one : config.settings) {
        if (one.key == key) return one;
    }
    FAIL("no setting " << key);
    return {};
}

class TokenFile {
public:
    explicit TokenFile(const std::string& text) {
        std::ofstream{path_} << text;
        std::filesystem::permissions(path_, std::filesystem::perms::owner_read | std::filesystem::perms::owner_write);
    }
    ~TokenFile() { std::filesystem::remove(path_); }
    TokenFile(const TokenFile&) = delete;
    TokenFile& operator=(const TokenFile&) = delete;
    [[nodiscard]] const std::filesystem::path& path() const { return path_; }

private:
    std::filesystem::path path_ =
        std::filesystem::temp_directory_path() / ("zabd-token-test-" + std::to_string(::getpid()));
};

}  // namespace

TEST_CASE("the endpoint is on by itself, for this machine alone and for reading", "[config]") {
    const auto config = parsed_keys("");
    CHECK(config.admin.enabled);
    CHECK(config.admin.address == "127.0.0.1");
    CHECK(config.admin.port == 8080);
    CHECK_FALSE(config.admin.port_given);
    CHECK_FALSE(config.admin.has_credentials());
    CHECK_FALSE(config.metrics.enabled);
    CHECK_FALSE(config.audit.enabled);
    CHECK(config.core.slow_request == 1s);
}

TEST_CASE("keys for seeing into a server", "[config]") {
    struct Case {
        std::string lines;
        std::function<bool(const Config&)> holds;
    };
    const auto users = "ann:" + kHash + ", bob:" + kHash;
    const auto c = GENERATE_COPY(values<Case>({
        {"admin.enableServer=false", [](auto& got) { return !got.admin.enabled; }},
        {"admin.serverPort=0", [](auto& got) { return got.admin.port == 0 && got.admin.port_given; }},
        {"admin.serverAddress=::1", [](auto& got) { return got.admin.address == "::1"; }},
        {"admin.serverAddress = [::1]", [](auto& got) { return got.admin.address == "::1"; }},
        {"admin.commandURL=/zk/commands", [](auto& got) { return got.admin.command_url == "/zk/commands"; }},
        {std::string("zabd.admin.operatorToken=") + kToken,
         [](auto& got) { return got.admin.operators.tokens[0] == kToken && got.admin.has_credentials(); }},
        {std::string("zabd.admin.readerToken=") + kToken,
         [](auto& got) { return got.admin.readers.tokens[0] == kToken && got.admin.has_credentials(); }},
        {"zabd.admin.teamPort=2282\nssl.keyStore.location=/k\nssl.trustStore.location=/t",
         [](auto& got) { return got.admin.team_port == 2282; }},
        {"admin.idleTimeout=-1", [](auto& got) { return got.admin.idle_timeout.count() == 0; }},
        {"zabd.admin.operators=" + users,
         [](auto& got) { return got.admin.operators.users == Strings{"ann:" + kHash, "bob:" + kHash}; }},
        {"zabd.admin.anonymousReaders=127.0.0.1,10.0.0.0/8",
         [](auto& got) { return got.admin.anonymous_readers == Strings{"127.0.0.1", "10.0.0.0/8"}; }},
        {"zabd.admin.readers=ann:" + kHash,
         [](auto& got) { return got.admin.readers.users == Strings{"ann:" + kHash}; }},
        {"zabd.admin.trustedProxies=10.0.0.0/24, ::1",
         [](auto& got) { return got.admin.trusted_proxies == Strings{"10.0.0.0/24", "::1"}; }},
        {"zabd.admin.hosts=Zk1.Example, zk2",
         [](auto& got) { return got.admin.hosts == Strings{"zk1.example", "zk2"}; }},
        {"zabd.admin.tlsCertificate=/c\nzabd.admin.tlsKey=/k\nadmin.portUnification=true",
         [](auto& got) { return got.admin.tls && !got.admin.plain_too; }},
        {"admin.needClientAuth=true\nssl.keyStore.location=/k\nssl.trustStore.location=/apps\n"
         "ssl.quorum.trustStore.location=/ours",
         [](auto& got) { return got.admin.tls->trust_store.location == "/ours"; }},
        {"zabd.admin.tlsCertificate=/c.pem\nzabd.admin.tlsKey=/k.pem\nadmin.forceHttps=true",
         [](auto& got) { return got.admin.tls_certificate == "/c.pem" && got.admin.tls_key == "/k.pem"; }},
        {"metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider\n"
         "metricsProvider.httpPort=7001\nmetricsProvider.httpHost=10.0.0.1",
         [](auto& got) {
             return got.metrics.enabled && got.metrics.port == 7001 && got.metrics.address == "10.0.0.1";
         }},
        {"metricsProvider.className=org.apache.zookeeper.metrics.impl.DefaultMetricsProvider",
         [](auto& got) { return !got.metrics.enabled; }},
        {"metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider\n"
         "metricsProvider.httpPort=-1\nmetricsProvider.httpsPort=-1",
         [](auto& got) { return !got.metrics.plain && !got.metrics.https_port; }},
        {"metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider\n"
         "metricsProvider.httpPort=-1\nmetricsProvider.httpsPort=7001\nmetricsProvider.ssl.need.client.auth=false\n"
         "metricsProvider.ssl.keyStore.location=/k.pem",
         [](auto& got) { return !got.metrics.plain && got.metrics.https_port == 7001; }},
        {"audit.enable=true", [](auto& got) { return got.audit.enabled && core_options(got, WallTime{}).audit; }},
        {"zabd.audit.file=/a/b\nzabd.audit.fileMaxMiB=3\nzabd.audit.filesMax=0",
         [](auto& got) {
             return got.audit.file == "/a/b" && got.audit.file_bytes_max == 3 << 20 && got.audit.files_max == 0;
         }},
        {"zabd.slowRequestMs=5",
         [](auto& got) { return got.core.slow_request == 5ms && core_options(got, WallTime{}).slow_request == 5ms; }},
        {"DigestAuthenticationProvider.superDigest=super:tpUq/4Pn5A64fVZyQ0gOJ8ZWqkY=",
         [](auto& got) {
             return got.admin.operators.users == Strings{"super:tpUq/4Pn5A64fVZyQ0gOJ8ZWqkY="} &&
                    !got.admin.metrics_need_credentials();
         }},
        {"metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider",
         [](auto& got) { return got.metrics.enabled && got.metrics.port == 7000 && got.metrics.address.empty(); }},
    }));
    CAPTURE(c.lines);
    const auto config = parsed_keys(c.lines);
    CHECK(c.holds(config));
    CHECK(config.warnings.empty());
}

TEST_CASE("what is wrong with the endpoint's keys, without the secrets among them", "[config]") {
    struct Case {
        std::string lines, error;
    };
    const auto c = GENERATE_COPY(values<Case>({
        {"zabd.admin.operatorToken=hush",
         "zoo.cfg:3: zabd.admin.operatorToken=*** is not a token of 16 to 512 characters"},
        {"zabd.admin.readerToken=0123456789 abcdef",
         "zoo.cfg:3: zabd.admin.readerToken=*** is not a valid token: it contains spaces or characters other than "
         "printable ASCII"},
        {std::string("zabd.admin.operatorToken=") + kToken + "\nzabd.admin.readerToken=" + kToken,
         "zoo.cfg: zabd.admin.operatorToken and zabd.admin.readerToken are equal, which would make readers operators. "
         "Use two different tokens"},
        {"zabd.admin.operatorTokenFile=/nowhere",
         "zoo.cfg:3: zabd.admin.operatorTokenFile=/nowhere cannot be read: No such file or directory"},
        {"zabd.admin.operators=ann:password",
         "zoo.cfg:3: zabd.admin.operators=*** is not a comma-separated list of user:base64(SHA-1(user:password))"},
        {"zabd.admin.readers=:" + kHash,
         "zoo.cfg:3: zabd.admin.readers=*** is not a comma-separated list of user:base64(SHA-1(user:password))"},
        {"zabd.admin.trustedProxies=nginx",
         "zoo.cfg:3: zabd.admin.trustedProxies=nginx is not a comma-separated list of IP addresses or networks, such "
         "as 10.0.0.0/24"},
        {"zabd.admin.anonymousReaders=localhost",
         "zoo.cfg:3: zabd.admin.anonymousReaders=localhost is not a comma-separated list of IP addresses or "
         "networks, such as 10.0.0.0/24"},
        {"zabd.admin.hosts=a b", "zoo.cfg:3: zabd.admin.hosts=a b is not a comma-separated list of host names"},
        {"admin.serverPort=65536", "zoo.cfg:3: admin.serverPort=65536 is out of range (0 to 65535)"},
        {"admin.commandURL=commands", "zoo.cfg:3: admin.commandURL=commands is not a path such as /commands"},
        {"admin.commandURL=/api/x",
         "zoo.cfg:3: admin.commandURL=/api/x is a path that zabd uses itself. Choose another one"},
        {"zabd.admin.tlsKey=/k.pem", "zoo.cfg: zabd.admin.tlsCertificate and zabd.admin.tlsKey must be set together"},
        {"admin.forceHttps=true",
         "zoo.cfg: admin.forceHttps=true needs a certificate: set ssl.quorum.keyStore.location, ssl.keyStore.location "
         "or zabd.admin.tlsCertificate"},
        {"admin.needClientAuth=true",
         "zoo.cfg: admin.needClientAuth=true needs a certificate: set ssl.quorum.keyStore.location, "
         "ssl.keyStore.location or zabd.admin.tlsCertificate"},
        {"zabd.audit.fileMaxMiB=0", "zoo.cfg:3: zabd.audit.fileMaxMiB=0 is out of range (1 to 1048576)"},
        {"zabd.logFormat=JSON", "zoo.cfg:3: zabd.logFormat=JSON is neither text nor json"},
        {"zabd.slowRequestMs=-1", "zoo.cfg:3: zabd.slowRequestMs=-1 is out of range (0 to 2147483647)"},
    }));
    CAPTURE(c.lines);
    const auto config = parse(c.lines);
    REQUIRE_FALSE(config);
    CHECK(config.error().where == c.error);
    CHECK(config.error().code == ErrorKind::kBadConfig);
}

TEST_CASE("what is only worth a warning", "[config]") {
    struct Case {
        std::string lines, warning;
    };
    const auto c = GENERATE_COPY(values<Case>({
        {"admin.portUnification=true",
         "zoo.cfg: admin.portUnification=true needs a certificate: set ssl.quorum.keyStore.location, "
         "ssl.keyStore.location or zabd.admin.tlsCertificate"},
        {"metricsProvider.exportJvmInfo=true",
         "zoo.cfg:3: metricsProvider.exportJvmInfo has no effect: it is for internals of the Java server's metrics"},
        {"metricsProvider.className=com.example.Metrics",
         "zoo.cfg:3: metricsProvider.className=com.example.Metrics has no effect: zabd cannot load Java classes"},
        {std::string("admin.serverAddress=10.0.0.1\nzabd.admin.readerToken=") + kToken,
         "zoo.cfg: admin.serverAddress=10.0.0.1 accepts connections from other machines without TLS, so credentials "
         "cross the network unencrypted. Set zabd.admin.tlsCertificate and zabd.admin.tlsKey"},
    }));
    CAPTURE(c.lines);
    CHECK(parsed_keys(c.lines).warnings == Strings{c.warning});
}

TEST_CASE("a superDigest lets nobody read from other machines, which is worth a warning", "[config]") {
    const auto config =
        parsed_keys("admin.serverAddress=0.0.0.0\nzabd.admin.tlsCertificate=/c\nzabd.admin.tlsKey=/k\n" +
                    ("DigestAuthenticationProvider.superDigest=super:" + kHash));
    CHECK(config.admin.metrics_need_credentials());
    CHECK(config.warnings ==
          Strings{"zoo.cfg: admin.serverAddress=0.0.0.0 accepts connections from other machines, so reading needs "
                  "credentials too. Set zabd.admin.readerToken for programs that read /metrics and /commands"});
}

TEST_CASE("an endpoint for other machines without credentials starts with a warning", "[config]") {
    CHECK(parsed_keys("admin.serverAddress=0.0.0.0").warnings ==
          Strings{"zoo.cfg: admin.serverAddress=0.0.0.0 accepts connections from other machines, so without the "
                  "operator's token it answers only health checks. Set zabd.admin.readerToken or zabd.admin.monitors, "
                  "or listen only on 127.0.0.1"});
}

TEST_CASE("an endpoint that is off may say what it wants", "[config]") {
    CHECK(parsed_keys("admin.enableServer=false\nadmin.serverAddress=0.0.0.0\nzabd.admin.tlsKey=/k").warnings.empty());
}

TEST_CASE("a token can have a file of its own", "[config]") {
    const TokenFile file{std::string(kToken) + "\n"};
    const auto line = "zabd.admin.operatorTokenFile=" + file.path().string();
    const auto config = parsed_keys(line);
    CHECK(config.admin.operators.tokens[0] == kToken);
    CHECK(config.warnings.empty());
    CHECK(setting(config, "zabd.admin.operatorToken").value == "***");
    CHECK(setting(config, "zabd.admin.operatorToken").source == "zoo.cfg:3");
    CHECK(setting(config, "zabd.admin.operatorTokenFile").value == file.path().string());

    const auto twice = parse(line + "\nzabd.admin.operatorToken=fedcba9876543210");
    REQUIRE_FALSE(twice);
    CHECK(twice.error().where.find("zabd.admin.operatorToken=*** sets the token a second time") != std::string::npos);

    std::filesystem::permissions(file.path(), std::filesystem::perms::others_read, std::filesystem::perm_options::add);
    const auto open = parsed_keys(line);
    REQUIRE(open.warnings.size() == 1);
    CHECK(open.warnings[0].find("can be read by other users") != std::string::npos);
    CHECK(open.warnings[0].find(kToken) == std::string::npos);
}

TEST_CASE("what is in force is told with its source", "[config]") {
    const auto config = parsed_keys("tickTime=500\nzookeeper.maxCnxns=7\nmaxCnxns=8\nserver.1=a:1:2\nskipACL=yes",
                                    {.client_port = 2200, .client_address = {}, .data_dir = {}});
    struct Case {
        std::string key, value, source;
    };
    const auto c = GENERATE(values<Case>({
        {"tickTime", "500", "zoo.cfg:3"},
        {"minSessionTimeout", "1000", "derived"},
        {"maxCnxns", "8", "zoo.cfg:5"},
        {"clientPort", "2200", "command line"},
        {"dataDir", "/d", "zoo.cfg:1"},
        {"dataLogDir", "/d", "derived"},
        {"server.1", "a:1:2", "zoo.cfg:6"},
        {"skipACL", "yes", "zoo.cfg:7"},
        {"admin.serverPort", "8080", "default"},
        {"zabd.audit.file", "/d/audit.log", "derived"},
        {"4lw.commands.whitelist", "srvr", "default"},
        {"zabd.admin.operatorToken", "", "default"},
    }));
    CAPTURE(c.key);
    const auto got = setting(config, c.key);
    CHECK(got.value == c.value);
    CHECK(got.source == c.source);
}

TEST_CASE("secrets are told by no setting, warning or error", "[config]") {
    const auto config =
        parsed_keys(std::string("zabd.admin.operatorToken=") + kToken + "-o\nzabd.admin.readerToken=" + kToken +
                    "-r\nzabd.admin.operators=ann:" + kHash + "\nzabd.admin.readers=bob:" + kHash +
                    "\nDigestAuthenticationProvider.superDigest=super:" + kHash);
    for (const auto& one : config.settings) {
        CAPTURE(one.key);
        CHECK(one.value.find(kToken) == std::string::npos);
        CHECK(one.value.find(kHash) == std::string::npos);
    }
    for (const auto& key : {"zabd.admin.operatorToken", "zabd.admin.readerToken", "zabd.admin.operators",
                            "zabd.admin.readers", "DigestAuthenticationProvider.superDigest"}) {
        CHECK(setting(config, key).value == "***");
    }
    CHECK(config.warnings.empty());
}

TEST_CASE("every key with an effect has a setting", "[config]") {
    // Only judged, never acting; or shown only if they are set.
    const std::set<std::string_view> without{"secureClientPort",
                                             "secureClientPortAddress",
                                             "X509AuthenticationProvider.superUser",
                                             "sessionRequireClientSASLAuth",
                                             "dynamicConfigFile",
                                             "electionAlg",
                                             "com.sun.net.ssl.checkRevocation",
                                             "java.security.properties",
                                             "leaderServes",
                                             "forceSync",
                                             "quorum.auth.enableSasl",
                                             "quorum.auth.learnerRequireSasl",
                                             "quorum.auth.serverRequireSasl",
                                             "serverCnxnFactory",
                                             "admin.portUnification",
                                             "admin.needClientAuth",
                                             "zabd.admin.teamPort",
                                             "ensembleAuthName",
                                             "java.security.auth.login.config",
                                             "java.security.krb5.conf",
                                             "sasl.serverconfig",
                                             "zabd.sasl.usersFile",
                                             "allowSaslFailedClients",
                                             "superUser",
                                             "SASLAuthenticationProvider.superPassword",
                                             "kerberos.removeHostFromPrincipal",
                                             "kerberos.removeRealmFromPrincipal",
                                             "quorum.auth.learner.saslLoginContext",
                                             "quorum.auth.server.saslLoginContext",
                                             "quorum.auth.kerberos.servicePrincipal",
                                             "metricsProvider.httpsPort",
                                             "security.auth_to_local",
                                             "peerType",
                                             "initLimit",
                                             "syncLimit",
                                             "quorumListenOnAllIPs",
                                             "standaloneEnabled",
                                             "zabd.admin.operatorTokenFile",
                                             "zabd.admin.applicationTokenFile",
                                             "zabd.admin.readerTokenFile"};
    const auto config = parsed_keys("");
    for (const auto& key : config_keys().rows()) {
        if (!key.has_effect() || key.name.ends_with('*') || without.contains(key.name)) continue;
        CAPTURE(key.name);
        CHECK_FALSE(setting(config, std::string(key.name)).source.empty());
    }
    const auto given = parsed_keys(
        "peerType=participant\ninitLimit=5\nsyncLimit=2\nquorumListenOnAllIPs=true\nstandaloneEnabled=true");
    for (const auto& key : {"peerType", "initLimit", "syncLimit", "quorumListenOnAllIPs", "standaloneEnabled"}) {
        CHECK(setting(given, key).source.starts_with("zoo.cfg:"));
    }
}

TEST_CASE("what this machine alone can reach", "[config]") {
    struct Case {
        std::string text;
        bool loopback;
    };
    const auto c = GENERATE(values<Case>({
        {"localhost", true},
        {"LocalHost", true},
        {"127.0.0.1", true},
        {"127.1.2.3", true},
        {"::1", true},
        {"::ffff:127.0.0.1", true},
        {"", false},
        {"0.0.0.0", false},
        {"::", false},
        {"10.0.0.1", false},
        {"127.0.0.1.evil.example", false},
        {"localhost.evil.example", false},
        {"128.0.0.1", false},
    }));
    CAPTURE(c.text);
    CHECK(is_loopback(c.text) == c.loopback);
}
