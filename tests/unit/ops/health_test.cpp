#include "ops/health.hpp"

#include "tests/catch.hpp"

#include <string>

namespace zabd::ops {
namespace {

using Level = EnsembleHealth::Level;

/// One letter per member, from server 1 on: s serves, n does not serve, u is unreachable, - is unknown.
std::map<ServerId, MemberHealth> members(const std::string& letters) {
    std::map<ServerId, MemberHealth> members;
    std::uint32_t id = 0;
    for (const char letter : letters) {
        const auto health = letter == 's'   ? MemberHealth::kServes
                            : letter == 'n' ? MemberHealth::kNotServing
                            : letter == 'u' ? MemberHealth::kUnreachable
                                            : MemberHealth::kUnknown;
        members.emplace(ServerId{++id}, health);
    }
    return members;
}

std::set<ServerId> servers(std::uint32_t first, std::uint32_t last) {
    std::set<ServerId> servers;
    for (auto id = first; id <= last; ++id) servers.insert(ServerId{id});
    return servers;
}

struct HealthCase {
    std::string members;
    Level level;
    std::string text;
};

void check(const zab::Membership& membership, const HealthCase& c) {
    CAPTURE(c.members);
    const auto health = ensemble_health(membership, members(c.members));
    CHECK(health.level == c.level);
    CHECK(health.text == c.text);
}

TEST_CASE("the health of an ensemble says who is missing and what the next loss does", "[zab][health]") {
    const auto c = GENERATE(values<HealthCase>({
        {"s", Level::kOk, "the only server of the ensemble serves"},
        {"ss", Level::kOk, "all 2 servers serve: one loss stops writes"},
        {"sss", Level::kOk, "all 3 servers serve"},
        {"ssu", Level::kWarning, "server 3 is unreachable: one more loss stops writes"},
        {"nss", Level::kWarning, "server 1 does not serve: one more loss stops writes"},
        {"ssssu", Level::kWarning, "server 5 is unreachable: writes continue"},
        {"snsus", Level::kWarning, "server 4 is unreachable, server 2 does not serve: one more loss stops writes"},
        {"ssssssssuuuuuuu", Level::kWarning,
         "servers 9, 10, 11, 12, 13 and 2 more are unreachable: one more loss stops writes"},
    }));
    check(zab::Membership(servers(1, static_cast<std::uint32_t>(c.members.size()))), c);
}

TEST_CASE("without a quorum the health says whether an election can help", "[zab][health]") {
    const auto c = GENERATE(values<HealthCase>({
        {"nuu", Level::kCritical, "no quorum: writes are refused, servers 2 and 3 are unreachable"},
        {"nnu", Level::kCritical, "no leader yet: writes wait for an election, server 3 is unreachable"},
        {"nnn", Level::kCritical, "no leader yet: writes wait for an election"},
        {"n--", Level::kCritical, "no quorum: writes are refused, the state of servers 2 and 3 is unknown"},
    }));
    check(zab::Membership(servers(1, 3)), c);
}

TEST_CASE("a server that serves has a quorum, whatever can be asked", "[zab][health]") {
    const auto c = GENERATE(values<HealthCase>({
        {"s--", Level::kWarning, "the state of servers 2 and 3 is unknown: writes continue"},
        {"s-u", Level::kWarning,
         "server 3 is unreachable, the state of server 2 is unknown: one more loss stops writes"},
        {"suu", Level::kWarning, "servers 2 and 3 are unreachable: writes may wait"},
    }));
    check(zab::Membership(servers(1, 3)), c);
}

TEST_CASE("an observer is missed, but no vote of its", "[zab][health]") {
    const zab::Membership membership(servers(1, 3), servers(4, 4));
    check(membership, {"ssss", Level::kOk, "all 4 servers serve"});
    check(membership, {"sssu", Level::kWarning, "server 4 is unreachable: writes continue"});
    check(membership,
          {"nuus", Level::kWarning, "servers 2 and 3 are unreachable, server 1 does not serve: writes may wait"});
}

TEST_CASE("the next loss counts by groups and weights", "[zab][health]") {
    const zab::Membership weighted({{ServerId{1}, 1}, {ServerId{2}, 1}, {ServerId{3}, 1}, {ServerId{4}, 1}},
                                   {{ServerId{1}, 3}});
    check(weighted, {"ssss", Level::kOk, "all 4 servers serve: one loss can stop writes"});
    check(weighted, {"sssu", Level::kWarning, "server 4 is unreachable: one more loss can stop writes"});
    check(weighted, {"ssuu", Level::kWarning, "servers 3 and 4 are unreachable: one more loss stops writes"});
    check(weighted, {"unnn", Level::kCritical, "no quorum: writes are refused, server 1 is unreachable"});
}

}  // namespace
}  // namespace zabd::ops
