#include "config/config.hpp"
#include "config/config_file.hpp"
#include "config/keys.hpp"
#include "tests/catch.hpp"
#include "tests/unit/storage/temporary_directory.hpp"

#include <algorithm>
#include <fstream>
#include <string>
#include <vector>

namespace {

zabd::config::Config restricted_by(const std::string& lines, const std::string& warning) {
    const auto config = zabd::config::parse_config("dataDir=/d\nclientPort=2181\n" + lines, "zoo.cfg");
    INFO((config ? "" : config.error().where));
    REQUIRE(config);
    CAPTURE(lines, config->warnings);
    CHECK(std::ranges::any_of(config->warnings, [&](const auto& text) { return text.contains(warning); }));
    return *config;
}

/// The error, or nothing if the server would start.
std::string refusal_of(const std::string& lines, const std::string& flag = "-Xmx1g") {
    const std::vector<zabd::config::JvmFlag> flags{{flag, "JVMFLAGS"}};
    const auto read = zabd::config::parse_with_flags("dataDir=/d\nclientPort=2181\n" + lines, "zoo.cfg", {}, flags);
    return read.config ? "" : read.config.error().where;
}

/// With a name in place of each *.
std::vector<std::string> keys_that_control_access() {
    std::vector<std::string> found;
    const auto& keys = zabd::config::config_keys();
    for (const auto name : keys.names()) {
        if (!keys.has(name, &zabd::config::KeyTraits::controls_access)) continue;
        found.emplace_back(name);
        if (name.ends_with('*')) found.back().back() = '1';
    }
    REQUIRE(found.size() > 90);
    return found;
}

}  // namespace

TEST_CASE("a flag that restricts is on however its yes is written", "[config][restrictions]") {
    const std::string yes =
        GENERATE("true # why", "true\t#why", "true#why", "true ; why", "\"true\"", "yes", "On", "1");
    const auto with = [&](const std::string& key) { return restricted_by(key + "=" + yes, "is read as 'true'"); };
    CHECK(with("enforceQuota").core.prepare.enforce_quota);
    CHECK(with("ssl.crl").client_tls.crl);
    CHECK(with("ssl.quorum.hostnameVerification").quorum_tls.checks_server_host);
    CHECK(with("enforce.auth.schemes=digest\nenforce.auth.enabled").requires_authentication());
}

TEST_CASE("a comment neither lifts a limit nor allows more", "[config][restrictions]") {
    const auto tenant = [](const std::string& text, const std::string& warning) {
        return restricted_by("zabd.limit.a=watches=5 for " + text, warning).core.limit_rules.at("a").tenant;
    };
    CHECK(tenant("subtree /jobs  # nightly", "is read as") == "/jobs");
    CHECK(tenant("identity digest:batch #nightly", "is read as") == "digest:batch");
    CHECK(tenant("subtree /build #2", "includes the text after #") == "/build #2");
    CHECK(tenant("subtree /jobs/ # nightly", "includes the text after #") == "/jobs/ # nightly");
    CHECK(zabd::znode::parse_limit_rules("a=watches=5 for subtree /jobs # stored").rules.at("a").tenant == "/jobs");
    CHECK_FALSE(restricted_by("4lw.commands.whitelist=ruok # not cons, dump", "is read as").words.contains("dump"));
    CHECK(restricted_by("skipACL=yes # for now", "turns this option off").core.prepare.check_acls);
    CHECK_FALSE(restricted_by("enforceQuota=false # true", "turns this option off").core.prepare.enforce_quota);
    CHECK(restricted_by("dataDir=/d # fast", "includes the text after #").data_dir == "/d # fast");
}

TEST_CASE("a commented restriction that cannot be fulfilled closes its door and is no error",
          "[config][restrictions]") {
    CHECK(restricted_by("sessionRequireClientSASLAuth=true # x", "all clients are refused").requires_authentication());
    CHECK(restricted_by("enforce.auth.enabled=true # x", "Until then").requires_authentication());
    CHECK_FALSE(restricted_by("admin.needClientAuth=true # x", "stays closed").admin.enabled);
    CHECK_FALSE(restricted_by("admin.forceHttps=true # x\nssl.keyStore.location=/none", "stays closed").admin.enabled);
}

TEST_CASE("authentication is required only if no configured port lets everybody in", "[config][restrictions]") {
    const auto required = [](const std::string& lines) {
        const std::string tls =
            "dataDir=/d\nsecureClientPort=2281\nssl.keyStore.location=/k\nssl.trustStore.location=/t\n";
        return zabd::config::parse_config(tls + lines, "zoo.cfg").value().requires_authentication();
    };
    CHECK(required(""));
    CHECK_FALSE(required("ssl.clientAuth=want"));
    CHECK_FALSE(required("clientPort=2181"));
    CHECK_FALSE(required("clientPort=2181\nenforce.auth.enabled=true\nenforce.auth.schemes=digest,ip"));
}

TEST_CASE("each key that controls access is refused with a slip in its name", "[config][restrictions]") {
    for (const auto& key : keys_that_control_access()) {
        auto swapped = key, capital = key;
        std::swap(swapped[1], swapped[2]);
        capital[1] = static_cast<char>(capital[1] ^ ' ');
        if (swapped == key) swapped.erase(1, 1);
        for (const auto& typed : {swapped, capital, key.substr(1), "zookeeper." + key, "zabd." + key, "-D" + key}) {
            CAPTURE(key, typed);
            CHECK(refusal_of(typed + "=x").contains("looks like a setting that controls access"));
        }
        CAPTURE(key);
        CHECK(refusal_of("", "-Dzookeper." + key + "=x").contains("Did you mean " + key.substr(0, key.find(".1"))));
    }
}

TEST_CASE("the refusal of a misspelt key names the right one", "[config][restrictions]") {
    const auto [typed, meant] = GENERATE(table<std::string, std::string>({
        {"enforce.auth.enable", "enforce.auth.enabled"},
        {"enforce_auth_enabled", "enforce.auth.enabled"},
        {"enforce.authentication.enabled", "enforce.auth.enabled"},
        {"enforce.auth", "enforce.auth.enabled"},
        {"\u200benforce.auth.enabled", "enforce.auth.enabled"},
        {"requireClientSASLAuth", "sessionRequireClientSASLAuth"},
        {"sessionRequireClientSaslAuthentication", "sessionRequireClientSASLAuth"},
        {"admin.readerToken", "zabd.admin.readerToken"},
        {"zabd.readerToken", "zabd.admin.readerToken"},
        {"zabd.admin.operatorTokenPath", "zabd.admin.operatorToken"},
        {"admin.serverEnable", "admin.enableServer"},
        {"admin.needClientAuht", "admin.needClientAuth"},
        {"superDigest", "DigestAuthenticationProvider.superDigest"},
        {"ssl.quorum.truststore.location", "ssl.quorum.trustStore.location"},
        {"ssl.enabled.protocols", "ssl.enabledProtocols"},
        {"quorum.auth.serverRequireSASL", "quorum.auth.serverRequireSasl"},
        {"clientPortAddr", "clientPortAddress"},
        {"metricsProvider.host", "metricsProvider.httpHost"},
        {"4lw.whitelist", "4lw.commands.whitelist"},
        {"zabd.limits.batch", "zabd.limit.batch"},
    }));
    const auto refusal = refusal_of(typed + "=hush");
    CAPTURE(typed, refusal);
    CHECK(refusal.starts_with("zoo.cfg:3: "));
    CHECK(refusal.contains("Did you mean " + meant + "?"));
    CHECK_FALSE(refusal.contains("hush"));
}

TEST_CASE("a flag that would restrict access but sets nothing is refused", "[config][restrictions]") {
    const std::string flag =
        GENERATE("-Denforce.auth.enabled=true", "-Dzookeeper.enforce.auth.enable=true", "-Dzookeeper.sslQuorum=true",
                 "-DZookeeper.enforce.auth.enabled=true", "-dzookeeper.enforce.auth.enabled=true",
                 "\u2013Dzookeeper.enforce.auth.enabled=true", "zookeeper.enforce.auth.enabled=true",
                 "-Dzookeeper.zookeeper.enforce.auth.enabled=true", "-Dzookeeper.clientPortAddress=127.0.0.1",
                 "-Dzookeeper.zabd.admin.readerToken=0123456789abcdef", "-Djava.security.auth.login.conf=/jaas",
                 "-Dzookeeper.quorum.auth.serverRequireSasl=true", "ZOO_ENFORCE_AUTH_ENABLED=true");
    CAPTURE(flag);
    CHECK(refusal_of("", flag).starts_with("JVMFLAGS: " + zabd::printable(flag.substr(0, flag.find('='))) + " has no"));
}

TEST_CASE("other settings without an effect do not stop the start", "[config][restrictions]") {
    for (const std::string key : {"tikTime",
                                  "maxClientCnxn",
                                  "noSuchKey",
                                  "zookeeper.clientPort",
                                  "metricsProvider.httpPrt",
                                  "audit.enabled",
                                  "admin.serverPrt",
                                  "zabd.noSuchKey",
                                  "jaasLoginRenew",
                                  "requireClientAuthScheme",
                                  "digest.enabled",
                                  "quorum.cnxn.threads.size",
                                  "ssl.handshakeDetectionTimeoutMillis",
                                  "ssl.quorum.handshakeDetectionTimeoutMillis",
                                  "ssl.sslProvider",
                                  "ssl.quorum.allowReverseDnsLookup",
                                  "kerberos.canonicalizeHostNames",
                                  "sasl.client",
                                  "sasl.clientconfig",
                                  "sasl.client.username",
                                  "server.realm",
                                  "client.secure",
                                  "snapshot.trust.empty",
                                  "netty.server.outstanding",
                                  "metricsProvider.exportJvmInfo",
                                  "IPAuthenticationProvider.usexforwardedfor",
                                  "enableEagerACLCheck"}) {
        CAPTURE(key);
        CHECK(refusal_of(key + "=true").empty());
        CHECK(refusal_of("", "-Dzookeeper." + key + "=true").empty());
    }
    for (const std::string flag :
         {"-Djavax.net.ssl.trustStore", "-Djavax.net.ssl.keyStorePassword", "-Djava.security.egd", "-DsuperPassword",
          "-Dcom.sun.management.jmxremote.ssl.need.client.auth", "-Dcom.sun.management.jmxremote.ssl.enabled.protocols",
          "-Djava.security.krb5.realm", "-Dkeystore.password", "-Dhttps.protocols", "ZOOKEEPER_CLIENT_PORT",
          "ZABD_TOKEN", "ZABD_HTTP_USER", "ZABD_SERVER", "ZOO_MAX_CLIENT_CNXNS", "ZK_SERVER_HEAP"}) {
        CAPTURE(flag);
        CHECK(refusal_of("", flag + "=true").empty());
    }
}

TEST_CASE("a setting without an effect is harmless if its restriction holds anyway", "[config][restrictions]") {
    const std::string flag = "-Dzookeeper.clientPortAddress=127.0.0.1";
    CHECK(refusal_of("clientPortAddress=127.0.0.1", flag).empty());
    CHECK_FALSE(refusal_of("clientPortAddress=0.0.0.0", flag).empty());
    CHECK_FALSE(refusal_of("", flag).empty());
    CHECK(refusal_of("enforce.auth.enable=false").empty());
    CHECK(refusal_of("quorum.auth.learner.loginContext=QuorumLearner").empty());
    CHECK_FALSE(refusal_of("quorum.auth.learner.loginContext=Members").empty());
    CHECK(refusal_of("zookeeper.admin.enableServer=true").empty());
    CHECK_FALSE(refusal_of("zookeeper.admin.enableServer=false").empty());
    CHECK_FALSE(refusal_of("ssl.crl=true\nssl.qourum.crl=true").empty());
}

TEST_CASE("an empty value is refused unless it opens nothing", "[config][restrictions]") {
    for (const auto& key : keys_that_control_access()) {
        CAPTURE(key);
        if (zabd::config::config_keys().has(key, &zabd::config::KeyTraits::may_be_empty)) {
            CHECK(refusal_of(key + "=").empty());
            continue;
        }
        for (const auto* rest : {"", "=", "= ", "=\"\"", "=,"})
            CHECK(refusal_of(key + rest).starts_with("zoo.cfg:3: " + key + "= is empty"));
    }
    CHECK(refusal_of("", "-Dzookeeper.enforce.auth.enabled").contains("is empty"));
    CHECK(refusal_of("enforce.auth.enabled=ture") == "zoo.cfg:3: enforce.auth.enabled=ture is neither true nor false");
    CHECK(refusal_of("ssl.crl=# later").contains("is neither true nor false"));
}

TEST_CASE("a placeholder is refused in each key that controls access", "[config][restrictions]") {
    const std::string value =
        GENERATE("${ZABD_OPERATOR_TOKEN}", "$ZABD_OPERATOR_TOKEN", "$TOKEN", "{{ token }}", "{{", "{{.Values.token}}",
                 "$(OPERATOR_TOKEN)", "${TOKEN:-}", "\"$TOKEN\"", "$operator_token", "%OPERATOR_TOKEN%", "@TOKEN@",
                 "__OPERATOR_TOKEN__", "<your-operator-token>", "<%= @token %>", "#{token}", "super:$HASH",
                 "production-${TOKEN}-1", "$TOKEN # from the vault");
    for (const auto& key : keys_that_control_access()) {
        CAPTURE(key, value);
        CHECK(refusal_of(key + "=" + value).contains("has a placeholder"));
    }
}

TEST_CASE("a password may contain what placeholders are made of", "[config][restrictions]") {
    const std::string password = GENERATE("pa$$word", "$ecret", "$ecretPassw0rd", "$2a$10$N9qo8uLO", "a$B", "US$100",
                                          "$A1B2C3D4E5F6G7H8", "x{{y", "a${b", "100%SURE%", "<3you>", "p@SS@", "$");
    CAPTURE(password);
    CHECK(refusal_of("ssl.keyStore.password=" + password).empty());
    CHECK(refusal_of("SASLAuthenticationProvider.superPassword=" + password).empty());
    CHECK(refusal_of("zabd.admin.operatorToken=" + password + "0123456789abcdef").empty());
    CHECK(refusal_of("superUser=ZK1$@EXAMPLE.ORG").empty());
}

TEST_CASE("a placeholder is refused in a file of credentials", "[config][restrictions]") {
    const zabd::storage::TemporaryDirectory directory;
    const auto file = directory.path() / "$secrets";
    const auto refusal_with = [&](const std::string& key, const std::string& text) {
        std::ofstream(file) << text;
        return refusal_of(key + "=" + file.string());
    };
    const std::string tokens = "zabd.admin.readerTokenFile", jaas = "java.security.auth.login.config";
    CHECK(refusal_with(tokens, "$0123456789abcdef\n").empty());
    CHECK(refusal_with(tokens, "0123456789abcdef\r\n${THE_NEXT_READER_TOKEN}\r\n").contains("has a placeholder"));
    CHECK_FALSE(zabd::config::read_token_file(file));
    CHECK(refusal_with("zabd.sasl.usersFile", "ann:pa$$\nbob:{{ bob }}\n").contains("line 2 that has a placeholder"));
    CHECK(refusal_with(jaas, R"(Server { DigestLoginModule required user_ann="pa$$"; };)").empty());
    CHECK(refusal_with(jaas, R"(Server { DigestLoginModule required user_ann="$ANN"; };)").contains("a placeholder"));
    CHECK(refusal_with(jaas, R"(Server { DigestLoginModule required user_ann=""; };)").contains("ann is empty"));
}
