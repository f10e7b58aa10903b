#include "server/config/config.hpp"
#include "tests/catch.hpp"

#include <algorithm>
#include <string>
#include <vector>

namespace {

zabd::server::Config restricted_by(const std::string& lines, const std::string& warning) {
    const auto config = zabd::server::parse_config("dataDir=/d\nclientPort=2181\n" + lines, "zoo.cfg");
    INFO((config ? "" : config.error().where));
    REQUIRE(config);
    CAPTURE(lines, config->warnings);
    CHECK(std::ranges::any_of(config->warnings, [&](const auto& text) { return text.contains(warning); }));
    return *config;
}

}  // namespace

TEST_CASE("a flag that restricts is on however its yes is written", "[server][restrictions]") {
    const std::string yes =
        GENERATE("true # why", "true\t#why", "true#why", "true ; why", "\"true\"", "yes", "On", "1");
    const auto with = [&](const std::string& key) { return restricted_by(key + "=" + yes, "is read as 'true'"); };
    CHECK(with("enforceQuota").core.prepare.enforce_quota);
    CHECK(with("ssl.crl").client_tls.crl);
    CHECK(with("ssl.quorum.hostnameVerification").quorum_tls.checks_server_host);
    CHECK(with("enforce.auth.schemes=digest\nenforce.auth.enabled").requires_authentication());
}

TEST_CASE("a comment neither lifts a limit nor allows more", "[server][restrictions]") {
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
          "[server][restrictions]") {
    CHECK(restricted_by("sessionRequireClientSASLAuth=true # x", "all clients are refused").requires_authentication());
    CHECK(restricted_by("enforce.auth.enabled=true # x", "Until then").requires_authentication());
    CHECK_FALSE(restricted_by("admin.needClientAuth=true # x", "stays closed").admin.enabled);
    CHECK_FALSE(restricted_by("admin.forceHttps=true # x\nssl.keyStore.location=/none", "stays closed").admin.enabled);
}

TEST_CASE("authentication is required only if no configured port lets everybody in", "[server][restrictions]") {
    const auto required = [](const std::string& lines) {
        const std::string tls =
            "dataDir=/d\nsecureClientPort=2281\nssl.keyStore.location=/k\nssl.trustStore.location=/t\n";
        return zabd::server::parse_config(tls + lines, "zoo.cfg").value().requires_authentication();
    };
    CHECK(required(""));
    CHECK_FALSE(required("ssl.clientAuth=want"));
    CHECK_FALSE(required("clientPort=2181"));
    CHECK_FALSE(required("clientPort=2181\nenforce.auth.enabled=true\nenforce.auth.schemes=digest,ip"));
}
