#include "admin/client_endpoints.hpp"

#include "tests/catch.hpp"

#include <string>
#include <vector>

namespace zabd::admin {
namespace {

TEST_CASE("a member's clients connect where its line says, or as ours do", "[admin][members]") {
    wire::EnsembleServer member{"zk2", 1, 2, false, std::nullopt};
    CHECK(client_endpoint(member, 2181).host == "zk2");
    CHECK(client_endpoint(member, 2181).port == 2181);
    member.client = wire::Endpoint{"0.0.0.0", 2182};
    CHECK(client_endpoint(member, 2181).host == "zk2");
    CHECK(client_endpoint(member, 2181).port == 2182);
    member.client = wire::Endpoint{"10.0.0.2", 2182};
    CHECK(client_endpoint(member, 2181).host == "10.0.0.2");
}

/// server.1 is this server; its client port is 2181.
std::map<ServerId, wire::Endpoint> endpoints_of(const std::vector<std::string>& lines) {
    wire::EnsembleLines parsed;
    for (const auto& line : lines)
        parsed.servers.emplace(ServerId{static_cast<std::uint32_t>(parsed.servers.size() + 1)},
                               *wire::parse_server(line));
    return client_endpoints({.self = ServerId{1},
                             .servers = parsed.servers,
                             .membership = *zab::membership_of(parsed),
                             .config_text = wire::config_text_of(parsed)},
                            2181);
}

TEST_CASE("a member without a client port is asked at ours, unless somebody else is there", "[admin][members]") {
    const auto hosts = endpoints_of({"zk1:1:2", "zk2:1:2", "zk3:1:2"});
    REQUIRE(hosts.size() == 2);
    CHECK(hosts.at(ServerId{3}).host == "zk3");
    CHECK(hosts.at(ServerId{3}).port == 2181);

    CHECK(endpoints_of({"zk1:1:2", "ZK1:3:4", "zk1:5:6"}).empty());
    CHECK(endpoints_of({"zk1:1:2", "zk2:1:2", "zk2:3:4"}).empty());
    const auto written = endpoints_of({"zk1:1:2", "zk1:3:4;2182", "zk2:1:2;2181", "zk2:3:4"});
    REQUIRE(written.size() == 2);
    CHECK(written.at(ServerId{2}).port == 2182);
    CHECK(written.at(ServerId{3}).host == "zk2");
}

}  // namespace
}  // namespace zabd::admin
