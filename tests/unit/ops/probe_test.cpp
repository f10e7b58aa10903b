#include "ops/probe.hpp"

#include "tests/catch.hpp"

#include <string>
#include <string_view>

namespace zabd::ops {
namespace {

constexpr std::string_view kSrvr =
    "Zookeeper version: 3.8.0-1, built on 2022-02-25 08:49 UTC\nLatency min/avg/max: 0/0.4286/12\nReceived: 8\nSent: "
    "7\n"
    "Connections: 3\nOutstanding: 1\nZxid: 0x20000001a\nMode: follower\nNode count: 5\n";

TEST_CASE("what srvr says of a member is taken apart", "[ops][probe]") {
    const auto answer = parse_srvr(kSrvr);
    REQUIRE(answer);
    CHECK(answer->role == "follower");
    CHECK(answer->zxid == Zxid::of(2, 0x1a));
    CHECK(answer->connections == 3);
    CHECK(answer->outstanding == 1);
    CHECK(answer->nodes == 5);
    CHECK(answer->in_quorum());
    CHECK(answer->latency_ms == "0/0.4286/12");
    CHECK(answer->latency_avg_ms == Catch::Approx(0.4286));
    CHECK(answer->version == "3.8.0-1");
    CHECK_FALSE(answer->id);
    CHECK(parse_srvr(std::string(kSrvr) + "Server id: 3\n")->id == ServerId{3});
    CHECK_FALSE(parse_srvr(std::string(kSrvr) + "Server id: -3\n")->id);
}

TEST_CASE("conf tells the id of a ZooKeeper server", "[ops][probe]") {
    CHECK(id_in_conf("clientPort=2181\nserverId=2\ninitLimit=10\nmembership: \nserver.1=zk1:1:2\n") == ServerId{2});
    CHECK_FALSE(id_in_conf("conf is not executed because it is not in the whitelist.\n"));
    CHECK_FALSE(id_in_conf("serverId=two\n"));
}

TEST_CASE("a member that does not serve looks for a leader", "[ops][probe]") {
    const auto answer = parse_srvr("This ZooKeeper instance is not currently serving requests\n");
    REQUIRE(answer);
    CHECK(answer->role == "looking");
    CHECK_FALSE(answer->in_quorum());
    CHECK_FALSE(answer->zxid);
}

TEST_CASE("what is no answer of srvr's is none, and foreign text stays harmless", "[ops][probe]") {
    for (const std::string text : {"", "\n\n\n", "HTTP/1.1 400 Bad Request\r\n\r\n", "Mode: king\n", "Mode:follower\n",
                                   "srvr is not executed because it is not in the whitelist.\n"})
        CHECK_FALSE(parse_srvr(text));
    CHECK_FALSE(parse_srvr(std::string(4096, '\0')));

    const auto answer =
        parse_srvr("Zookeeper version: <b>\x1b[2J\xff" + std::string(500, 'x') +
                   "\nLatency min/avg/max: 0/nan/1\nConnections: -1\nOutstanding: 99999999999999999999999\nZxid: 0xzz\n"
                   "Mode: leader");
    REQUIRE(answer);
    CHECK(answer->role == "leader");
    CHECK_FALSE(answer->latency_avg_ms);
    CHECK_FALSE(answer->connections);
    CHECK_FALSE(answer->outstanding);
    CHECK_FALSE(answer->zxid);
    REQUIRE(answer->version);
    CHECK(answer->version->starts_with("<b>\\x1b[2J\\xffxxx"));
    CHECK(answer->version->size() < 100);
}

}  // namespace
}  // namespace zabd::ops
