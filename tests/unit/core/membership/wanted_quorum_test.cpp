#include "core/membership/wanted_quorum.hpp"

#include "tests/catch.hpp"

#include <string_view>

namespace zabd::core {
namespace {

/// One letter per voter. Its file has server 9 (y), has it among other lines (o), has it elsewhere (e), lacks it (n)
/// or is missing (m). Or the voter abstains (a), or is down (d).
WantedFiles wanted_files_of(std::string_view letters) {
    const std::map<char, std::string> texts{{'y', "server.9=a:1:2"},
                                            {'o', "server.8=b:1:2,server.9=a:1:2"},
                                            {'e', "server.9=b:1:2"},
                                            {'n', "server.8=b:1:2"},
                                            {'m', ""}};
    WantedFiles poll;
    for (const char letter : letters) {
        const auto voter = static_cast<ServerId>(poll.voters.size() + 1);
        poll.voters.insert(voter);
        if (letter == 'a') poll.abstaining.insert(voter);
        if (texts.contains(letter)) poll.files[voter] = wire::readable_server_lines(texts.at(letter));
    }
    return poll;
}

}  // namespace

TEST_CASE("a wanted change needs the files of a quorum", "[core][members]") {
    struct Case {
        std::string voters;
        bool adds, removes;
    };
    const auto c = GENERATE(values<Case>({
        {"y", true, false},
        {"yyn", true, false},
        {"yod", true, false},
        {"ynn", false, true},
        {"yee", false, false},
        {"yynn", false, false},
        {"ynd", false, false},
        {"yyndd", false, false},
        {"ymm", false, false},
        {"nmm", false, false},
        {"yaa", true, false},
        {"nad", false, true},
        {"yna", false, false},
        {"yynaa", true, false},
    }));
    CAPTURE(c.voters);
    const auto poll = wanted_files_of(c.voters);
    CHECK(objection_to_change(poll, ServerId{9}, wire::parse_server("a:1:2").value()).empty() == c.adds);
    CHECK(objection_to_change(poll, ServerId{9}, std::nullopt).empty() == c.removes);
}

TEST_CASE("the objection to a wanted change names the voters that are missing", "[core][members]") {
    CHECK(objection_to_change(wanted_files_of("nymda"), ServerId{9}, std::nullopt)
              .contains(": server.2 has other lines, server.3 has no valid file, server.4 does not answer. "));
}

}  // namespace zabd::core
