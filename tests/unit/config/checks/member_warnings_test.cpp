#include "config/checks/member_warnings.hpp"

#include "tests/catch.hpp"

#include <string>

namespace zabd::config {

TEST_CASE("a warning says how the members differ from a file", "[config][members]") {
    struct Case {
        std::string lines, difference;
    };
    const auto c = GENERATE(values<Case>({
        {"server.2=b:1:2;3", ""},
        {"server.2=b:1:2", ""},
        {"server.2=0.0.0.0:1:2;3", ""},
        {"", "server.2 is a member too"},
        {"server.2=b:1:2;3,server.3=c:1:2", "server.3 is not a member"},
        {"server.2=b:1:2:observer;3", "server.2 is a participant"},
        {"server.2=c:1:2;3", "server.2 has another address"},
        {"server.2=b:1:2;4", "server.2 has other client ports"},
        {"server.2=b:1:2;;4", "server.2 still has a plaintext client port"},
        {"server.2=b:1:2;3,group.1=1:2", "the groups or weights differ"},
    }));
    CAPTURE(c.lines);
    const auto members = wire::parse_server_lines("server.1=a:1:2;3,server.2=b:1:2;3").value();
    const auto file = wire::parse_server_lines("server.1=a:1:2;3," + c.lines).value();
    for (const auto& text : {overruled_lines_warning(members, file), wanted_file_warning(members, file)})
        CHECK((c.difference.empty() ? text.empty() : text.contains(": " + c.difference + ". ")));
}

TEST_CASE("a missing wanted file is no problem, and an invalid one is not quoted", "[config][members]") {
    const auto members = wire::readable_server_lines("server.1=a:1:2;3");
    CHECK(wanted_file_warning(members, wire::EnsembleLines{}).empty());
    const auto text = wanted_file_warning(members, failure(ErrorKind::kBadConfig, "secret"));
    CHECK(text.contains("invalid"));
    CHECK_FALSE(text.contains("secret"));
}

TEST_CASE("only plaintext ports for other machines weaken an ensemble", "[config][members]") {
    const std::string closed = "server.1=a:1:2;;4,server.2=b:1:2;127.0.0.1:3;4,server.3=c:1:2";
    CHECK(plaintext_members_warning(wire::readable_server_lines(closed)).empty());
    CHECK(
        plaintext_members_warning(wire::readable_server_lines(closed + ",server.4=d:1:2;3")).contains("to server.4. "));
}

}  // namespace zabd::config
