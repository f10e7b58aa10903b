#include "znode/reaper.hpp"

#include "tests/catch.hpp"
#include "tests/unit/core/server.hpp"

using namespace std::chrono_literals;
using namespace zabd;
using zabd::znode::Reaper;
using namespace zabd::core::test;
using wire::CreateMode;
using wire::ErrorCode;
using wire::OpCode;

namespace {

const wire::AclList kOpen{{wire::kAllPermissions, {"world", "anyone"}}};

/// Lets time pass in ticks, with the session kept alive.
void pass(Server& server, const Server::Session& session, Millis time) {
    for (; time > 0ms; time -= 1000ms) {
        server.advance(1000ms);
        server.ask(session, -2, OpCode::kPing);
        server.next_reply(session);
    }
}

void create_container(Server& server, const Server::Session& session, std::string_view path) {
    server.ask(session, 1, OpCode::kCreateContainer, wire::CreateRequest{path, "", kOpen, CreateMode::kContainer});
    REQUIRE(server.next_reply(session).header.error == ErrorCode::kOk);
}

void create_ttl(Server& server, const Server::Session& session, std::string_view path, Millis ttl) {
    server.ask(session, 1, OpCode::kCreateTtl,
               wire::CreateTtlRequest{path, "", kOpen, CreateMode::kPersistentTtl, ttl.count()});
    REQUIRE(server.next_reply(session).header.error == ErrorCode::kOk);
}

}  // namespace

TEST_CASE("a container goes some time after its last child", "[core][reaper]") {
    Server server;
    const auto session = server.connect(40'000);
    create_container(server, session, "/used");
    create_container(server, session, "/fresh");
    REQUIRE(server.create(session, "/used/child") == ErrorCode::kOk);
    pass(server, session, 61'000ms);
    CHECK(server.data_of(session, "/used").has_value());
    server.ask(session, 2, OpCode::kDelete, wire::VersionedRequest{"/used/child", -1});
    REQUIRE(server.next_reply(session).header.error == ErrorCode::kOk);
    pass(server, session, 61'000ms);
    CHECK_FALSE(server.data_of(session, "/used").has_value());
    CHECK(server.data_of(session, "/fresh").has_value());
}

TEST_CASE("a TTL node goes at its deadline, or with its last child after that", "[core][reaper]") {
    Server server;
    const auto session = server.connect(40'000);
    for (const auto path : {"/ttl", "/written", "/parent"}) create_ttl(server, session, path, 2000ms);
    REQUIRE(server.create(session, "/parent/child") == ErrorCode::kOk);
    server.advance(2000ms);
    CHECK(server.data_of(session, "/ttl").has_value());
    server.ask(session, 2, OpCode::kSetData, wire::SetDataRequest{"/written", "again", -1});
    REQUIRE(server.next_reply(session).header.error == ErrorCode::kOk);
    server.advance(1ms);
    CHECK_FALSE(server.data_of(session, "/ttl").has_value());
    CHECK(server.data_of(session, "/written").has_value());
    server.advance(2000ms);
    CHECK_FALSE(server.data_of(session, "/written").has_value());
    CHECK(server.data_of(session, "/parent").has_value());
    server.ask(session, 3, OpCode::kDelete, wire::VersionedRequest{"/parent/child", -1});
    REQUIRE(server.next_reply(session).header.error == ErrorCode::kOk);
    server.advance(1ms);
    CHECK_FALSE(server.data_of(session, "/parent").has_value());
}

TEST_CASE("after an outage, older TTL nodes are spared for as long as it lasted", "[core][reaper]") {
    const auto [outage, grace] = GENERATE(table<Millis, Millis>({{10s, 10s}, {600s, 60s}}));
    auto options = default_options();
    options.prepare.extended_types = true;
    Server server(options);
    const auto session = server.connect(40'000);
    server.advance(100ms);
    create_ttl(server, session, "/old", 8s);
    server.pause(outage);
    create_ttl(server, session, "/new", 1s);
    pass(server, session, grace - 1s);
    CHECK(server.data_of(session, "/old").has_value());
    CHECK_FALSE(server.data_of(session, "/new").has_value());
    pass(server, session, 2s);
    CHECK_FALSE(server.data_of(session, "/old").has_value());
}

TEST_CASE("TTL nodes are paced only if that is asked for", "[core][reaper]") {
    auto options = default_options();
    options.reaper.per_minute_max = 60;
    options.reaper.ttl_nodes_are_paced = GENERATE(false, true);
    Server server(options);
    const auto session = server.connect(40'000);
    const auto nodes = server.core().inspect().status().nodes;
    for (const auto path : {"/a", "/b", "/c"}) create_ttl(server, session, path, 5000ms);
    server.advance(5000ms);
    server.advance(1ms);
    CHECK(server.core().inspect().status().nodes == nodes + (options.reaper.ttl_nodes_are_paced ? 2 : 0));
}

TEST_CASE("a TTL node is proposed once until that is applied or the leader is lost", "[core][reaper]") {
    znode::Tree tree(AclId{1});
    tree.create({.path = "/ttl",
                 .data = {},
                 .owner = znode::ttl_owner(10),
                 .zxid = Zxid{1},
                 .parent_creations = tree.find("/")->creations() + 1});
    Reaper reaper(default_options().reaper);
    const Now now{{}, WallTime{11}};
    CHECK(reaper.next(tree, now, {Zxid{1}, Zxid{1}}) == std::nullopt);  // the first step adds nothing to the log
    CHECK(reaper.next(tree, now, {Zxid{1}, Zxid{1}}) == "/ttl");
    CHECK(reaper.next(tree, now, {Zxid{2}, Zxid{1}}) == std::nullopt);
    CHECK(reaper.next(tree, now, {Zxid{9}, Zxid{1}}) == std::nullopt);
    SECTION("the deletion has failed") { CHECK(reaper.next(tree, now, {Zxid{9}, Zxid{2}}) == "/ttl"); }
    SECTION("it was never committed") {
        reaper.leader_lost();
        CHECK(reaper.next(tree, now, {Zxid{1}, Zxid{1}}) == "/ttl");
    }
}

TEST_CASE("with an interval, a TTL node goes at the first search after its time", "[core][reaper]") {
    auto options = default_options();
    options.reaper.ttl_nodes_wait_for_interval = true;
    Server server(options);
    const auto session = server.connect(40'000);
    for (const auto path : {"/ttl", "/parent"}) create_ttl(server, session, path, 30'000ms);
    REQUIRE(server.create(session, "/parent/child") == ErrorCode::kOk);
    pass(server, session, 40'000ms);
    server.ask(session, 2, OpCode::kSetData, wire::SetDataRequest{"/ttl", "again", -1});
    REQUIRE(server.next_reply(session).header.error == ErrorCode::kOk);
    pass(server, session, 21'000ms);
    CHECK(server.data_of(session, "/ttl") == "again");  // its clock began anew
    pass(server, session, 60'000ms);
    CHECK_FALSE(server.data_of(session, "/ttl").has_value());
    CHECK(server.data_of(session, "/parent").has_value());
}

TEST_CASE("deletions by the reaper are paced and are seen by watches", "[core][reaper]") {
    auto options = default_options();
    options.reaper.per_minute_max = 60;  // one a second
    Server server(options);
    const auto session = server.connect(40'000);
    for (const auto path : {"/a", "/b", "/c"}) {
        create_container(server, session, path);
        const auto child = std::string(path) + "/x";
        REQUIRE(server.create(session, child) == ErrorCode::kOk);
        server.ask(session, 2, OpCode::kDelete, wire::VersionedRequest{child, -1});
        server.next_reply(session);
    }
    server.ask(session, 3, OpCode::kExists, wire::ReadRequest{"/a", true});
    server.next_reply(session);
    server.pause(60'000ms - 1ms);
    server.ask(session, -2, OpCode::kPing);
    server.next_reply(session);
    const auto nodes = server.core().inspect().status().nodes;
    server.advance(1ms);
    CHECK(server.core().inspect().status().nodes == nodes - 1);
    CHECK(server.next(session).as<wire::WatcherEvent>().type == wire::EventType::kNodeDeleted);
    server.advance(1000ms);
    CHECK(server.core().inspect().status().nodes == nodes - 2);
}
