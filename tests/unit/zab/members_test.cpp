#include "zab/members.hpp"

#include "tests/catch.hpp"
#include "zab/participant.hpp"

namespace zabd::zab {
namespace {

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
