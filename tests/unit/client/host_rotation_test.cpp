#include "client/host_rotation.hpp"

#include "tests/catch.hpp"

#include <algorithm>
#include <set>

namespace zabd::client::tests {

using namespace std::chrono_literals;

TEST_CASE("servers take turns, and a round has failed when none of them has served", "[client][rotation]") {
    const Options options{.shuffle_hosts = false};
    HostRotation rotation({{"a"}, {"b"}, {"c"}}, options, 1);
    CHECK(rotation.next({}).name == "a");
    rotation.served();
    rotation.prefer({"c"});
    for (const auto* name : {"c", "a", "b"}) {
        CHECK_FALSE(rotation.round_has_failed());
        CHECK(rotation.next({}).name == name);
    }
    CHECK(rotation.round_has_failed());
    CHECK(rotation.round() == 0);
}

TEST_CASE("a server races until it has had its turn in the round", "[client][rotation]") {
    using Hosts = std::vector<Host>;
    const Host a{"a"}, b{"b"}, c{"c"};
    const Options usual, options{.shuffle_hosts = false, .prefer_near = true};
    CHECK(HostRotation({a, b, c}, usual, 1).candidates().empty());
    HostRotation rotation({a, b, c}, options, 1);
    CHECK(rotation.candidates() == Hosts{a, b, c});
    rotation.race_won(c);
    CHECK(rotation.next({}) == c);

    SECTION("the winner fails") {
        CHECK(rotation.candidates() == Hosts{a, b});
        rotation.race_won(b);
        CHECK(rotation.next({}) == b);
        CHECK(rotation.candidates().empty());
        CHECK(rotation.next({}) == a);
    }
    SECTION("the winner serves and is lost, and then nobody accepts") {
        rotation.served();
        CHECK(rotation.candidates() == Hosts{a, b});
        rotation.race_failed();
        CHECK(rotation.candidates().empty());
        for (const auto& host : {a, b, c}) CHECK(rotation.next({}) == host);
    }
    REQUIRE(rotation.round_has_failed());
    rotation.restore_given();
    CHECK(rotation.candidates().size() == 3);
}

TEST_CASE("a client that prefers near servers moves only if its own is removed", "[client][rotation]") {
    const Options options{.prefer_near = true};
    HostRotation rotation({{"a"}}, options, GENERATE(range(1u, 11u)));
    (void)rotation.next({});
    rotation.served();
    const std::string others = "server.2=b:1:2;2181\nserver.3=c:1:2;2181\nversion=100000001";
    CHECK_FALSE(rotation.set_members("server.1=a:1:2;2181\n" + others));
    CHECK(rotation.set_members(others));
    CHECK(rotation.candidates().size() == 2);
}

TEST_CASE("the time for a handshake doubles with each round, up to a share of the session", "[client][rotation]") {
    const Options options;
    HostRotation rotation({{"a"}, {"b"}}, options, 1);
    for (const auto expected : {2s, 2s, 4s, 4s, 5s, 5s, 5s}) {
        (void)rotation.next({});
        CHECK(rotation.handshake_timeout(10s) == expected);
        CHECK(rotation.handshake_timeout(1s) == options.connect_timeout);
    }
    rotation.served();
    (void)rotation.next({});
    CHECK(rotation.handshake_timeout(10s) == options.connect_timeout);
}

TEST_CASE("a pause is at most a quarter of the absence and of the session's timeout", "[client][rotation]") {
    const Options options;
    HostRotation rotation({{"a"}}, options, 1);
    const auto longest = [&](Millis away) {
        Millis most{0};
        for (int i = 0; i < 100; ++i) most = std::max(most, rotation.backoff(Instant(away), 8s));
        return most;
    };
    (void)rotation.next({});
    CHECK(longest(1h) <= options.backoff_min);
    for (int i = 0; i < 100; ++i) (void)rotation.next({});
    CHECK(longest(2s) <= 500ms);
    CHECK(longest(1h) <= 2s);
    CHECK(longest(1h) > 1s);
}

TEST_CASE("each address of a name has a turn and a share of the session", "[client][rotation]") {
    const Host one{"zk", 2181, "10.0.0.1"}, two{"zk", 2181, "10.0.0.2"}, three{"zk", 2181, "10.0.0.3"}, other{"other"};
    const Options options{.shuffle_hosts = false};
    HostRotation rotation({{"zk"}, other}, options, 1);
    const auto fail_round = [&](const std::vector<Host>& resolved, const std::vector<Host>& tried) {
        REQUIRE(rotation.round_begins());
        rotation.set_servers(resolved);
        for (const auto& host : tried) {
            CHECK_FALSE(rotation.round_has_failed());
            CHECK(rotation.next({}) == host);
        }
        REQUIRE(rotation.round_has_failed());
        rotation.restore_given();
    };
    fail_round({one, two, three, other}, {one, two, three, other});
    fail_round({other}, {one, two, three, other});  // the lookup of zk is slow
    CHECK(rotation.handshake_timeout(12s) == 3s);
    fail_round({three, two}, {three, two, other});
    fail_round({{"zk"}, other}, {{"zk"}, other});
}

TEST_CASE("clients spread over the addresses of a name, and try a lost one last", "[client][rotation]") {
    const std::vector<Host> servers{{"zk", 2181, "10.0.0.1"}, {"zk", 2181, "10.0.0.2"}, {"zk", 2181, "10.0.0.3"}};
    const Options options{.prefer_near = true};
    const bool name_grows = GENERATE(false, true);
    std::set<std::string> chosen;
    for (std::uint64_t seed = 0; seed < 30; ++seed) {
        HostRotation rotation({{"zk"}}, options, seed);
        rotation.set_servers(name_grows ? std::vector<Host>{{"zk"}} : servers);
        const auto first = rotation.next({});
        const auto lost = name_grows ? servers[seed % 3].address : first.address;
        rotation.reached(lost);
        rotation.served();
        chosen.insert(lost);

        rotation.set_servers(servers);
        CHECK(rotation.candidates().size() == 2);
        for (const bool last : {false, false, true}) CHECK((rotation.next({}).address == lost) == last);
    }
    CHECK(chosen.size() == 3);
}

TEST_CASE("a client stays at a member that it has dialled by another name", "[client][rotation]") {
    const Options options{.prefer_near = GENERATE(false, true)};
    HostRotation rotation({{"zk"}}, options, GENERATE(range(1u, 11u)));
    (void)rotation.next({});
    rotation.served();
    rotation.connected_to_member({"b"});
    CHECK_FALSE(rotation.set_members("server.1=a:1:2;2181\nserver.2=b:1:2;2181\nversion=100000001"));
}

TEST_CASE("members replace the given servers until a round has failed", "[client][rotation]") {
    const Options options;
    HostRotation rotation({{"a"}}, options, 1);
    (void)rotation.next({});
    CHECK_FALSE(rotation.set_members(""));
    CHECK(rotation.set_members("server.2=b:1:2;2181\nversion=1"));
    CHECK(rotation.hosts() == std::vector<Host>{{"b"}});
    rotation.restore_given();
    CHECK(rotation.hosts() == std::vector<Host>{{"b"}, {"a"}});
}

}  // namespace zabd::client::tests
