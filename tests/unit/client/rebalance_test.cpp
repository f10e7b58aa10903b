#include "client/host_rotation.hpp"
#include "tests/catch.hpp"

#include <map>

namespace zabd::client {
namespace {

std::vector<Host> lettered(std::string_view names) {
    std::vector<Host> hosts;
    for (const char name : names) hosts.push_back({std::string(1, name)});
    return hosts;
}

}  // namespace

TEST_CASE("clients stay evenly spread, and no more of them move than that needs", "[client][rebalance]") {
    const auto [before, after, share_moved] = GENERATE(table<std::string, std::string, double>({{"abc", "abc", 0},
                                                                                                {"abc", "abcde", 0.4},
                                                                                                {"abcde", "abc", 0.4},
                                                                                                {"abc", "abd", 1.0 / 3},
                                                                                                {"abcde", "abf", 0.6},
                                                                                                {"ab", "bcde", 0.75}}));
    CAPTURE(before, after);
    constexpr std::size_t kClients = 6000;
    const auto old_hosts = lettered(before), new_hosts = lettered(after);
    std::mt19937_64 random(1);
    std::map<std::string, double> shares;
    double moved = 0;
    for (std::size_t n = 0; n < kClients; ++n) {
        const auto& current = old_hosts[n % old_hosts.size()];
        const auto next = rebalanced(current, old_hosts, new_hosts, random);
        shares[next.value_or(current).name] += 1.0 / kClients;
        if (next) moved += 1.0 / kClients;
    }
    for (const auto& host : new_hosts)
        CHECK(shares[host.name] * static_cast<double>(after.size()) == Catch::Approx(1).margin(0.1));
    CHECK(shares.size() == after.size());
    CHECK(moved == Catch::Approx(share_moved).margin(0.02));
}

TEST_CASE("the servers in /zookeeper/config", "[client][rebalance]") {
    const std::string lines = "server.1=a:1:2;0.0.0.0:7\nserver.2=b:1:2:observer;[::1]:8\n";
    CHECK(hosts_in(lines + "server.3=c:1:2\nversion=1", {{"x", 9}}, false) ==
          std::vector<Host>{{"a", 7}, {"::1", 8}, {"c", 9}});
    CHECK(hosts_in(lines + "version=1", {{"x", 9}}, true) == std::vector<Host>{{"a", 9}, {"::1", 9}});
    CHECK(hosts_in(lines + "version=1", {{"x", 8}}, true) == std::vector<Host>{{"a", 7}, {"::1", 8}});
    CHECK(hosts_in(lines + "version=0", {{"x", 9}}, false).empty());
    const std::string secure = "server.1=a:1:2;7;17\nserver.2=b:1:2;;s:18\nserver.3=c:1:2;8\nversion=1";
    CHECK(hosts_in(secure, {{"x", 9}}, true) == std::vector<Host>{{"a", 17}, {"s", 18}, {"c", 9}});
    CHECK(hosts_in(secure, {{"x", 9}}, false) == std::vector<Host>{{"a", 7}, {"c", 8}});
    CHECK(hosts_in("nonsense", {{"x", 9}}, false).empty());
}

}  // namespace zabd::client
