#include "zab/members.hpp"

#include "tests/catch.hpp"
#include "wire/server_lines.hpp"
#include "zab/configuration.hpp"
#include "zab/participant.hpp"

#include <set>

namespace zabd::zab {
namespace {

TEST_CASE("the members of a ZooKeeper ensemble are read although zabd would refuse its lines", "[zab][members]") {
    const auto* text =
        "server.255=a:1:2:participant;2181\nserver.3232235777=b:1:2:participant\nserver.511=c:1:2:observer\n"
        "server.99999999999=d:1:2\nserver.4=e\nweight.255=2\nfuture=1\nversion=1a";
    CHECK_FALSE(wire::parse_server_lines(text));
    const auto lines = wire::readable_server_lines(text);
    CHECK(lines.version == Zxid{0x1a});
    CHECK_FALSE(membership_of(lines));
    const auto quorums = quorums_of(lines);
    REQUIRE(quorums);
    CHECK(quorums->voters() == std::set{ServerId{255}, ServerId{3'232'235'777}});
    CHECK(quorums->observers() == std::set{ServerId{511}});
}

TEST_CASE("the first version has the addresses at which others dial a wildcard", "[zab][members]") {
    const std::string other = "server.2=b:1:2:participant\n";
    Members members({.config_text = "server.1=0.0.0.0:1:2;2181\n" + other + "version=0", .reconfigurable = true}, "");
    const auto version = Zxid::of(1, 0);
    members.note_own_line("server.1=0.0.0.0:5:6\n" + other);
    members.note_own_line("no lines");
    CHECK(members.first_version(version).text.starts_with("server.1=0.0.0.0:1:2:"));

    members.note_own_line("server.1=a:11:12|c:11:12:observer\n" + other);
    CHECK(members.first_version(version).text ==
          "server.1=a:11:12|c:11:12:participant;0.0.0.0:2181\n" + other + "version=100000000");
}

}  // namespace
}  // namespace zabd::zab
