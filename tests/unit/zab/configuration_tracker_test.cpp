#include "zab/configuration_tracker.hpp"

#include "tests/catch.hpp"
#include "wire/server_lines.hpp"
#include "zab/configuration.hpp"
#include "zab/options.hpp"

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
    ConfigurationTracker members(
        {.config_text = "server.1=0.0.0.0:1:2;2181\n" + other + "version=0", .reconfig_enabled = true}, "");
    const auto version = Zxid::of(1, 0);
    members.note_own_line("server.1=0.0.0.0:5:6\n" + other);
    members.note_own_line("no lines");
    CHECK(members.first_version(version).text.starts_with("server.1=0.0.0.0:1:2:"));

    members.note_own_line("server.1=a:11:12|c:11:12:observer\n" + other);
    CHECK(members.first_version(version).text ==
          "server.1=a:11:12|c:11:12:participant;0.0.0.0:2181\n" + other + "version=100000000");
}

/// One letter for each server from 1 on: p is a participant, o an observer, and - has no line.
std::string lines_by_role(std::string_view roles) {
    std::string text;
    for (std::size_t n = 0; n < roles.size(); ++n)
        if (roles[n] != '-')
            text += "server." + std::to_string(n + 1) + (roles[n] == 'o' ? "=a:1:2:observer\n" : "=a:1:2\n");
    return text;
}

TEST_CASE("a file may change the members unless it leaves out a quorum of them", "[zab][members]") {
    const auto conflict = [](const char* recorded, const char* configured, const char* more = "") {
        const auto given = Configuration::parse(lines_by_role(configured) + more).value();
        const auto former = recorded_members(lines_by_role(recorded) + "version=0");
        const auto found = members_conflict(former, {ServerId{1}, given.membership});
        CHECK(found == members_conflict(former, {ServerId{1}, given.membership, given.lines}));
        return found;
    };
    for (const auto& [recorded, configured] : {std::pair{"", "p"},
                                               {"p", "ppp"},
                                               {"-p", "p"},
                                               {"ppp", "ppppp"},
                                               {"ppppp", "ppp"},
                                               {"ppp", "pp"},
                                               {"pp", "p"},
                                               {"poo", "p"},
                                               {"ppp", "pp-p"},
                                               {"oppp", "pppp"},
                                               {"oppp", "o---p"}}) {
        CAPTURE(recorded, configured);
        CHECK(conflict(recorded, configured) == MembersConflict::kNone);
    }
    for (const auto& [recorded, configured] :
         {std::pair{"ppp", "p"}, {"ppp", "poo"}, {"ppppp", "pp"}, {"ppp", "p--pp"}, {"op", "p"}}) {
        CAPTURE(recorded, configured);
        CHECK(conflict(recorded, configured) == MembersConflict::kQuorumLeftOut);
    }
    CHECK(conflict("ppp", "ppp", "group.1=1:2:3\nweight.2=0\nweight.3=0") == MembersConflict::kQuorumLeftOut);
}

TEST_CASE("fixed members are recorded without a version, and overrule no file", "[zab][members]") {
    const auto stored = ConfigurationTracker({.config_text = lines_by_role("ppp") + "version=100000000"}, "").stored();
    CHECK(recorded_members(stored).voters().size() == 3);
    const ConfigurationTracker later({.config_text = lines_by_role("pppp") + "version=0", .reconfig_enabled = true},
                                     stored);
    CHECK(later.committed().membership.voters().size() == 4);
}

TEST_CASE("a file needs a quorum of each list that may be in force", "[zab][members]") {
    const auto start = [](const char* roles, const std::string& stored) {
        const auto file = Configuration::parse(lines_by_role(roles)).value();
        return ConfigurationTracker({.membership = file.membership, .config_text = file.text}, stored);
    };
    const std::set two{ServerId{1}, ServerId{2}};
    auto leader = start("ppp", start("ppppp", "").stored());
    CHECK(leader.joint().has_quorum(two));
    CHECK_FALSE(leader.establishing().has_quorum(two));

    leader.note_file(ServerId{2}, lines_by_role("ppp"));
    leader.note_file(ServerId{3}, lines_by_role("ppppp"));
    leader.propose_file();
    CHECK(recorded_members(leader.announcement()).voters().size() == 5);
    CHECK_FALSE(leader.joint().has_quorum(two));
    CHECK_FALSE(leader.file_is_due());
    leader.note_file(ServerId{3}, lines_by_role("ppp"));
    CHECK(leader.file_is_due());
    leader.end_leadership();

    leader.propose_file();
    CHECK(recorded_members(leader.stored()).voters().size() == 3);
    CHECK_FALSE(start("ppp", leader.stored()).establishing().has_quorum(two));
    auto stale = start("ppppp", "");
    stale.follow_lists(leader.stored());
    CHECK_FALSE(start("ppppp", stale.stored()).establishing().has_quorum({ServerId{3}, ServerId{4}, ServerId{5}}));

    leader.commit_announced();
    CHECK(start("ppp", leader.stored()).establishing().has_quorum(two));
}

}  // namespace
}  // namespace zabd::zab
