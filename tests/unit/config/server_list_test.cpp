#include "config/server_list.hpp"

#include "config/config.hpp"
#include "config/config_file.hpp"
#include "config/derived_options.hpp"
#include "config/stored_members.hpp"
#include "tests/catch.hpp"
#include "tests/unit/storage/temporary_directory.hpp"

#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

using namespace zabd;
using namespace zabd::config;
using namespace std::chrono_literals;

namespace {

const std::string kThree =
    "initLimit=10\nsyncLimit=5\n"
    "server.1=a:2888:3888;2181\n"
    "server.2=b:2889:3889:participant;10.0.0.2:2182\n"
    "server.3=c:2890:3890:OBSERVER\n";

/// A data directory that says who we are.
class Member {
public:
    explicit Member(const std::string& myid) { std::ofstream{directory_.path() / "myid"} << myid; }

    [[nodiscard]] Result<Config> parse(const std::string& text, Overrides overrides = {}) const {
        overrides.data_dir = directory_.path();
        return parse_config("dataDir=/elsewhere\n" + text, "zoo.cfg", overrides);
    }
    [[nodiscard]] std::string error_of(const std::string& text) const {
        const auto config = parse(text);
        REQUIRE_FALSE(config);
        CHECK(config.error().code == ErrorKind::kBadConfig);
        return config.error().where;
    }
    [[nodiscard]] std::string file() const { return (directory_.path() / "myid").string(); }

private:
    storage::TemporaryDirectory directory_;
};

std::set<ServerId> ids(std::initializer_list<int> numbers) {
    std::set<ServerId> result;
    for (const int number : numbers) result.insert(ServerId{static_cast<std::uint32_t>(number)});
    return result;
}

}  // namespace

TEST_CASE("a member of an ensemble knows itself, the others, and what a quorum is", "[config][ensemble]") {
    const Member member{"2\n"};
    const auto config = member.parse(kThree + "quorumListenOnAllIPs=true\n");
    INFO((config ? "" : config.error().where));
    REQUIRE(config);
    REQUIRE(config->ensemble);
    const auto& ensemble = *config->ensemble;
    CHECK(ensemble.self == ServerId{2});
    CHECK(ensemble.own().host == "b");
    CHECK(ensemble.own().quorum_port == 2889);
    CHECK(ensemble.own().election_port == 3889);
    CHECK(ensemble.membership.voters() == ids({1, 2}));
    CHECK(ensemble.membership.observers() == ids({3}));
    CHECK(config->core.zab.init_limit == 10);
    CHECK(config->core.zab.sync_limit == 5);
    CHECK(ensemble.listen_on_all_ips);
    CHECK(config->client_port == 2182);
    CHECK(config->client_address == "10.0.0.2");
}

TEST_CASE("the configuration is told in one form, ascending, the version last", "[config][ensemble]") {
    const Member member{"3"};
    CHECK(member.parse("clientPort=2183\n" + kThree)->ensemble->config_text ==
          "server.1=a:2888:3888:participant;0.0.0.0:2181\n"
          "server.2=b:2889:3889:participant;10.0.0.2:2182\n"
          "server.3=c:2890:3890:observer\n"
          "version=0");
}

TEST_CASE("server lines", "[config][ensemble]") {
    const auto ipv6 = wire::parse_server("[fe80::1]:2888:3888:observer;[::]:2181");
    REQUIRE(ipv6);
    CHECK(ipv6->host == "fe80::1");
    CHECK(ipv6->observer);
    REQUIRE(ipv6->client);
    CHECK(ipv6->client->host == "::");
    CHECK(wire::config_text_of({.servers = {{ServerId{9}, *ipv6}}, .groups = {}, .weights = {}}) ==
          "server.9=[fe80::1]:2888:3888:observer;[::]:2181\nversion=0");

    struct Case {
        std::string line, error;
    };
    const std::string form =
        "is not of the form host:quorumPort:electionPort[:role][;[[host:]clientPort][;[host:]secureClientPort]]";
    const auto c = GENERATE_COPY(values<Case>({
        {"here", form},
        {"a:1", form},
        {":1:2", form},
        {"a:x:2", form},
        {"a:1:70000", form},
        {"[::1:1:2", form},
        {"a:1:2:observer:3", form},
        {"a:1:2;b:c", form},
        {"a:1:2;2181;2281;2381", form},
        {"a:1:2;;b", form},
        {"a:1:2:boss", "has an unknown role: write participant or observer"},
        {"a:0:2", "has a port 0. Choose a fixed port, because the other servers connect to it"},
        {"a:2:2", "has the same quorum port and election port. Choose two different ports"},
        {"a:1:2:observer|b:1:2:participant", "has addresses with different roles. Write the role once, at the end"},
        {"a:1:2|b:1:2|c:1:2|d:1:2|e:1:2|f:1:2|g:1:2|h:1:2", "has more than 7 addresses. Remove some"},
        {"a:1:2|b=c:1:2", "has an invalid host name"},
    }));
    CAPTURE(c.line);
    const auto server = wire::parse_server(c.line);
    REQUIRE_FALSE(server);
    CHECK(server.error().where == c.error);
}

TEST_CASE("what an ensemble cannot do without", "[config][ensemble]") {
    struct Case {
        std::string lines, error;
    };
    const auto c = GENERATE(values<Case>({
        {"syncLimit=5\nserver.1=a:1:2;1\nserver.2=b:1:2",
         "zoo.cfg: initLimit is missing. An ensemble needs it; a usual value is initLimit=10"},
        {"initLimit=5\nserver.1=a:1:2;1\nserver.2=b:1:2",
         "zoo.cfg: syncLimit is missing. An ensemble needs it; a usual value is syncLimit=5"},
        {kThree + "server.4=a:1:2:observer", ""},
        {kThree + "clientPort=9\n",
         "zoo.cfg:7: clientPort=9 differs from the client port 2181 in the line server.1. Remove one of them"},
        {"initLimit=5\nsyncLimit=5\nserver.1=a:1:2\nserver.2=b:1:2",
         "zoo.cfg: clientPort is missing. Set the port for clients, usually clientPort=2181"},
        {"server.1=a:1:2;1\nserver.2=b:1:2:observer",
         "zoo.cfg: an ensemble of one participant and observers needs standaloneEnabled=false"},
        {kThree + "server.0=a:1:2\nserver.254=a:1:2:observer", ""},
        {kThree + "server.256=a:1:2\nserver.2147483646=a:1:2:observer", ""},
        {kThree + "server.511=a:1:2",
         "zoo.cfg: server.511 needs another number: 511 modulo 256 is 255, which is reserved for TTL nodes and cannot "
         "begin a session id"},
        {kThree + "server.258=a:1:2",
         "zoo.cfg: server.2 and server.258 could create sessions with the same id, because their numbers are equal "
         "modulo 256. Change one of the numbers"},
        {"server.-1=a:1:2",
         "zoo.cfg:2: server.-1=a:1:2 has an invalid server number. Use a number from 0 to 2147483647"},
        {"server.x=a:1:2", "zoo.cfg:2: server.x=a:1:2 has an invalid server number. Use a number from 0 to 2147483647"},
        {"clientPort=1\ngroup.1=1:2",
         "zoo.cfg: there are group or weight lines, but no server lines. Add the servers or remove them"},
    }));
    CAPTURE(c.lines);
    const Member member{"1"};
    if (c.error.empty()) {
        CHECK(member.parse(c.lines));
    } else {
        CHECK(member.error_of(c.lines) == c.error);
    }
}

TEST_CASE("myid says which of the servers this one is", "[config][ensemble]") {
    CHECK(Member{" \t"}.error_of(kThree).find("myid: '' is not a number from 0 to 2147483647") != std::string::npos);
    CHECK(Member{"2b"}.error_of(kThree).find("myid: '2b' is not a number from 0 to 2147483647") != std::string::npos);
    CHECK(Member{" 2 \r\n"}.parse(kThree)->ensemble->self == ServerId{2});
    CHECK(Member{"0"}.parse(kThree + "server.0=d:1:2;2181")->ensemble->self == ServerId{0});
    const Member stranger{"4"};
    CHECK(stranger.error_of(kThree) ==
          stranger.file() + ": contains 4, but zoo.cfg has no line server.4. Correct the number or add the line");
    const Member nameless{"1"};
    std::filesystem::remove(nameless.file());
    CHECK(nameless.error_of(kThree) == nameless.file() +
                                           ": cannot be read: No such file or directory. The file must contain the "
                                           "number of this server, the N of its line server.N");
}

TEST_CASE("blanks and brackets in addresses do no harm", "[config][ensemble]") {
    const auto server = wire::parse_server(" a.example : 2888 : 3888 : Observer ; [::1] : 2181 ");
    REQUIRE(server);
    CHECK(server->host == "a.example");
    CHECK(server->quorum_port == 2888);
    CHECK(server->observer);
    CHECK(server->client->host == "::1");
    CHECK(server->client->port == 2181);
    CHECK(wire::parse_server("[10.0.0.1]:2888:3888:")->host == "10.0.0.1");
    CHECK_FALSE(wire::parse_server("a:1:2;")->client);
    CHECK(wire::parse_server("a:1:2;:2181")->client->host == "127.0.0.1");
}

TEST_CASE("a server alone listens where its line says", "[config][ensemble]") {
    const auto alone = [](const std::string& text) { return parse_config("dataDir=/d\n" + text, "zoo.cfg").value(); };
    CHECK(alone("server.1=a:1:2;127.0.0.1:2181").client_address == "127.0.0.1");
    CHECK(alone("clientPort=2181\nserver.1=a:1:2;127.0.0.1:2181").client_address == "127.0.0.1");
    CHECK(alone("server.1=a:1:2;2181").client_address.empty());
    CHECK(alone("clientPort=2181\nclientPortAddress=127.0.0.2\nserver.1=a:1:2;2181").client_address == "127.0.0.2");
    const auto both = alone("clientPortAddress=127.0.0.2\nserver.1=a:1:2;127.0.0.3:2181");
    CHECK(both.client_address == "127.0.0.2");
    CHECK(both.warnings.back() ==
          "zoo.cfg:2: clientPortAddress=127.0.0.2 is used, not the client address 127.0.0.3 in the line server.1");
}

TEST_CASE("groups and weights make the quorum", "[config][ensemble]") {
    const std::string servers =
        "initLimit=10\nsyncLimit=5\nserver.1=a:1:2;1\nserver.2=b:1:2\nserver.3=c:1:2\nserver.4=d:1:2:observer\n";
    const Member member{"1"};
    const auto config = member.parse(servers + "group.1=1:2\ngroup.2=3\nweight.2=0\n");
    INFO((config ? "" : config.error().where));
    REQUIRE(config);
    const auto& membership = config->ensemble->membership;
    CHECK(membership.has_quorum(ids({1, 3})));
    CHECK_FALSE(membership.has_quorum(ids({1, 2})));
    CHECK_FALSE(membership.may_lead(ServerId{2}));
    CHECK(config->ensemble->config_text.ends_with("\ngroup.1=1:2\ngroup.2=3\nweight.2=0\nversion=0"));

    struct Case {
        std::string lines, error;
    };
    const auto c = GENERATE(values<Case>({
        {"group.1=1:2", "zoo.cfg: server.3 is a participant, but in no group. Add it to one"},
        {"group.1=1:2\ngroup.2=2:3", "zoo.cfg: server.2 is in two groups. Remove it from one of them"},
        {"group.1=1:2:3:4", "zoo.cfg: group.1 contains server 4, which is not a participant. Remove it from the group"},
        {"weight.1=2",
         "zoo.cfg: weight lines need group lines, but there are none. Add the groups or remove the weights"},
        {"group.1=1:2:3\nweight.9=2", "zoo.cfg: weight.9 has no line server.9. Remove the weight or add the server"},
        {"group.1=1:2:3\nweight.1=0\nweight.2=0\nweight.3=0",
         "zoo.cfg: all participants have weight 0, so none can lead. Give at least one of them a weight above 0"},
        {"group.1=1:2:3\nweight.1=-1", "zoo.cfg:9: weight.1=-1 is not a number from 0 to 2147483647"},
        {"group.1=", "zoo.cfg:8: group.1= contains no servers. List their numbers, such as 1:2:3, or remove the line"},
        {"group.1=1,2", "zoo.cfg:8: group.1=1,2 is not a list of server numbers with colons, such as 1:2:3"},
        {"group.a=1", "zoo.cfg:8: group.a=1 has an invalid group number. Write a line such as group.1=1:2:3"},
    }));
    CAPTURE(c.lines);
    CHECK(member.error_of(servers + c.lines) == c.error);
}

TEST_CASE("what an ensemble's file says in vain is warned about", "[config][ensemble]") {
    const Member member{"1"};
    CHECK(member.parse(kThree + "peerType=observer")->warnings ==
          std::vector<std::string>{
              "zoo.cfg: 2 participants tolerate no more failures than 1. Use an odd number of them",
              "zoo.cfg:7: peerType has no effect: the line server.1 sets another role for this server",
          });
}

TEST_CASE("the command line wins over an ensemble's file", "[config][ensemble]") {
    const Member member{"1"};
    const auto config = member.parse(kThree, {.client_port = 0, .client_address = "127.0.0.1", .data_dir = {}});
    REQUIRE(config);
    CHECK(config->client_port == 0);
    CHECK(config->client_address == "127.0.0.1");
}

TEST_CASE("several addresses are printed as ZooKeeper prints them, and need their key", "[config][ensemble]") {
    const auto server = wire::parse_server("b:3:4:observer|[::1]:5:6|a:1:2|b:3:4;2181");
    REQUIRE(server);
    CHECK(wire::server_line(ServerId{1}, *server) == "server.1=[::1]:5:6|a:1:2|b:3:4:observer;0.0.0.0:2181");
    CHECK(server->election_endpoints() == std::vector<Endpoint>{{"::1", 6}, {"a", 2}, {"b", 4}});

    const Member member{"1"};
    const auto lines = kThree + "server.4=d:1:2|e:1:2\n";
    CHECK(member.error_of(lines) ==
          "zoo.cfg: a server line has several addresses. Set multiAddress.enabled=true on all members");
    CHECK(member.parse(lines + "multiAddress.enabled=true\n"));
}

TEST_CASE("one server line is an ensemble if it must not be standalone, and has all for that", "[config][ensemble]") {
    const std::string line = "server.1=a:2888:3888;2181\n";
    const std::string limits = "initLimit=10\nsyncLimit=5\n";
    CHECK(Member{"1"}.parse(line + limits + "standaloneEnabled=false")->ensemble);
    CHECK_FALSE(Member{"1"}.parse(line + limits)->ensemble);
    CHECK_FALSE(Member{"1"}.parse(line + "standaloneEnabled=false")->ensemble);
    CHECK_FALSE(Member{"2"}.parse(line + limits + "standaloneEnabled=false")->ensemble);
    CHECK_FALSE(Member{""}.parse(line + limits + "standaloneEnabled=false")->ensemble);
}

TEST_CASE("a wildcard stands for the host that this server knows", "[config][ensemble]") {
    const auto lines = [](const std::string& one, const std::string& two) {
        return "server.1=" + one + ":1:2;2181\nserver.2=" + two + ":1:2;2181\nserver.3=c:1:2;2181\n";
    };
    const std::string keys = "initLimit=10\nsyncLimit=5\nreconfigEnabled=true\n";
    const Member member{"1"};
    CHECK_FALSE(member.parse(keys + lines("a", "0.0.0.0"))->core.zab.reconfig_enabled);
    CHECK_FALSE(member.parse(keys + lines("localhost", "b"))->core.zab.reconfig_enabled);
    auto config = member.parse(keys + lines("0.0.0.0", "b")).value();
    CHECK(config.core.zab.reconfig_enabled);

    const auto follow = [&](const std::string& own_ports, const std::string& version) {
        auto text = lines("a", "0.0.0.0") + "version=" + version;
        auto members = zab::Configuration::parse(text.replace(text.find("1:2"), 3, own_ports)).value();
        config.set_members(members);
        return members;
    };
    using Addresses = std::vector<wire::ServerAddress>;
    const auto of_zookeeper = follow("11:12", "100000000");  // others reach us through mapped ports
    CHECK(config.ensemble->servers.at(ServerId{2}).host == "b");
    CHECK(config.ensemble->own().addresses() == Addresses{{"0.0.0.0", 1, 2}});
    follow("11:12", "100000005");
    CHECK(config.ensemble->own().addresses() == Addresses{{"0.0.0.0", 1, 2}});
    follow("21:22", "100000009");
    CHECK(config.ensemble->own().addresses() == Addresses{{"0.0.0.0", 21, 22}});

    auto local = member.parse(keys + "server.1=0.0.0.0:1:2;2181\nserver.2=0.0.0.0:3:4\n").value();
    local.set_members(zab::Configuration::parse("server.1=localhost:5:6\nserver.2=0.0.0.0:3:4\nversion=5").value());
    CHECK(local.ensemble->own().addresses() == Addresses{{"localhost", 5, 6}});

    const auto starts_with = [&](const std::string& own, const std::string& other) {
        auto file = member.parse(keys + lines(own, other)).value();
        file.ensemble->config_text = lines(own, other) + "version=100000000";
        return check_stored_members(file, of_zookeeper.text).has_value();
    };
    CHECK(starts_with("0.0.0.0", "b"));
    CHECK_FALSE(starts_with("other", "b"));
}

TEST_CASE("ZooKeeper's members are taken to have jute.maxbuffer only from a flag", "[config][ensemble]") {
    const auto dialect = [](const std::string& lines, const std::vector<JvmFlag>& flags) {
        const auto reading = parse_with_flags("dataDir=/d\nclientPort=1\n" + lines, "zoo.cfg", {}, flags);
        const auto limits = core_options(reading.config.value(), WallTime{}).zab.zookeeper;
        return std::pair(limits.request_bytes_max, limits.txn_bytes_max);
    };
    using Limits = std::pair<std::size_t, std::size_t>;
    CHECK(dialect("jute.maxbuffer=5000000", {}) == Limits{1048575, 2097150});
    CHECK(dialect("", {{.text = "-Djute.maxbuffer=5000000", .place = "java.env"}}) == Limits{5000000, 10000000});
    CHECK(dialect("jute.maxbuffer.extrasize=2000", {}) == Limits{1048575, 1050575});
}
