#include "core/membership/wanted_step.hpp"

#include "tests/catch.hpp"

namespace zabd::core {

TEST_CASE("towards the wanted members, all voters are added before one is removed", "[core][members]") {
    // A digit for each server; observers come after the slash.
    const auto lines = [](std::string_view ids) {
        std::string text;
        for (const char id : ids)
            if (id != '/')
                text += std::string("server.") + id + "=zk" + id +
                        (ids.find(id) > ids.find('/') ? ":1:2:observer;3\n" : ":1:2;3\n");
        return wire::readable_server_lines(text);
    };
    struct Case {
        const char *members, *wanted, *changes;
    };
    const auto c = GENERATE(values<Case>({
        {"123/4", "123/4", ""},
        {"1", "123", "+2+3"},
        {"123", "1", "-3-2"},
        {"1/2", "12", "+2"},
        {"123/9", "456", "+4+5+6-9"},
        {"123", "124/3", "+4"},
        {"1234", "124/3", "+3"},
        {"123", "", ""},
        {"123", "/1", ""},
    }));
    CAPTURE(c.members, c.wanted);
    std::string changes;
    for (const auto& [server, line] : changes_towards(lines(c.members), lines(c.wanted)))
        changes += (line ? "+" : "-") + std::to_string(std::to_underlying(server));
    CHECK(changes == c.changes);
}

}  // namespace zabd::core
