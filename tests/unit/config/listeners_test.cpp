#include "config/listeners.hpp"

#include "tests/catch.hpp"
#include "tests/unit/storage/temporary_directory.hpp"

#include <fstream>
#include <string>

namespace zabd::config {
namespace {

const std::string kListenerStores = "ssl.keyStore.location=/key\nssl.trustStore.location=/trust\n";
const std::string kListenerMetrics =
    "metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider\n";

/// Of server 1, whose line is in a dynamic file of this version.
Config config_with_line(const std::string& line, const std::string& keys, const std::string& version = "100000000") {
    const storage::TemporaryDirectory directory;
    const auto file = directory.path() / ("zoo.cfg.dynamic." + version);
    std::ofstream(directory.path() / "myid") << "1";
    std::ofstream(file) << "server.1=" << line << "\nserver.2=b:1:2\nserver.3=c:1:2\n";
    const auto config =
        parse_config("initLimit=5\nsyncLimit=2\nreconfigEnabled=true\ndataDir=" + directory.path().string() +
                         "\ndynamicConfigFile=" + file.string() + "\n" + keys,
                     "zoo.cfg");
    INFO((config ? "" : config.error().where));
    REQUIRE(config);
    return *config;
}

/// Without those for members and the admin endpoint.
std::string ports_to_open(const Config& config) {
    using enum Listener::Kind;
    std::string text;
    for (const auto kind : {kClient, kSecureClient, kMetrics, kSecureMetrics})
        if (const auto one = listener_to_open(config, kind))
            text += (one->plain ? " " : " tls/") + one->address + ":" + std::to_string(one->port);
    return text;
}

}  // namespace

TEST_CASE("only the ports that a configuration asks for are opened", "[config][listeners]") {
    struct Case {
        std::string line, keys, ports;
        std::size_t closed = 0;
    };
    const auto c = GENERATE(values<Case>({
        {"a:1:2;3;4", kListenerStores, " :3 tls/:4"},
        {"a:1:2;;s:4", kListenerStores, " tls/s:4"},
        {"a:1:2;;4", kListenerStores + "clientPort=3\nsecureClientPortAddress=s", " :3 tls/s:4"},
        {"a:1:2", kListenerStores + "secureClientPort=4", " tls/:4"},
        {"a:1:2", kListenerStores + "secureClientPort=4\nclientPort=0", " tls/:4"},
        {"a:1:2;3;4", "", " :3", 1},
        {"a:1:2;3", kListenerMetrics, " :3 :7000"},
        {"a:1:2;3", kListenerMetrics + kListenerStores + "metricsProvider.httpsPort=5", " :3 tls/:5"},
        {"a:1:2;3", kListenerMetrics + "metricsProvider.httpsPort=5", " :3", 1},
        {"a:1:2;3", kListenerMetrics + "metricsProvider.httpsPort=5\nmetricsProvider.httpPort=6", " :3 :6", 1},
        {"a:1:2;3", kListenerMetrics + "metricsProvider.ssl.keyStore.location=/key", " :3", 1},
    }));
    CAPTURE(c.line, c.keys);
    const auto config = config_with_line(c.line, c.keys);
    CHECK(ports_to_open(config) == c.ports);
    CHECK(config.closed_ports.size() == c.closed);
}

TEST_CASE("the client ports follow the line", "[config][listeners]") {
    struct Case {
        std::string before, keys, after, ports;
    };
    const auto c = GENERATE(values<Case>({
        {"a:1:2;3;4", "", "a:1:2;4;3", " :4 tls/:3"},
        {"a:1:2;3;4", "", "a:1:2;;4", " tls/:4"},
        {"a:1:2;3;4", "", "a:1:2", " :3 tls/:4"},
        {"a:1:2;;4", "clientPort=3", "a:1:2;;5", " :3 tls/:5"},
        {"a:1:2;;4", "clientPortAddress=p", "a:1:2;3;4", " p:3 tls/:4"},
        {"a:1:2", "secureClientPort=4", "a:1:2;4", " tls/:4"},
    }));
    CAPTURE(c.before, c.after);
    auto config = config_with_line(c.before, kListenerStores + c.keys);
    config.set_members(zab::Configuration::parse("server.1=" + c.after).value());
    CHECK(ports_to_open(config) == c.ports);
}

TEST_CASE("a collision is refused in a file and in a reconfig, and survived after one", "[config][listeners]") {
    struct Case {
        std::string line, keys, why;
    };
    const auto c = GENERATE(values<Case>({
        {"a:1:2;2", "", "clientPort *:2 collides with election port a:2"},
        {"a:1:2;p:1", "quorumListenOnAllIPs=true", "clientPort p:1 collides with quorum port *:1"},
        {"a:1:2;localhost:9", "admin.serverPort=9",
         "admin.serverPort 127.0.0.1:9 collides with clientPort localhost:9"},
        {"a:7000:2;3", kListenerMetrics, "metricsProvider.httpPort *:7000 collides with quorum port a:7000"},
    }));
    const auto why = c.why + ". Change one of them";
    const auto in_file = check_listeners(config_with_line(c.line, c.keys));
    REQUIRE_FALSE(in_file);
    CHECK(in_file.error().where == why);

    const auto line = wire::parse_server(c.line).value();
    CHECK(listening_addresses(config_with_line("a:1:2;3", c.keys)).objection_to(line) == why);

    const auto imposed = config_with_line(c.line, c.keys, "100000007");
    CHECK(check_listeners(imposed).value().at(0).text == "a port stays closed: " + why);
    CHECK(listening_addresses(imposed).objection_to(line).empty());
}

TEST_CASE("one port number may serve on different addresses", "[config][listeners]") {
    CHECK(check_listeners(config_with_line("a:1:2;p:1", "admin.serverPort=1")).value().empty());
}

TEST_CASE("a member without stores objects to a secure port, and survives one", "[config][listeners]") {
    const auto why = listening_addresses(config_with_line("a:1:2;3", "")).objection_to(*wire::parse_server("a:1:2;;4"));
    CHECK(why.starts_with("secureClientPort *:4 needs usable stores"));
    const auto imposed = config_with_line("a:1:2;;4", "", "100000007");
    CHECK(check_listeners(imposed).value().at(0).text.ends_with(why));
    CHECK(ports_to_open(imposed).empty());
}

}  // namespace zabd::config
