#include "admin/audit/audit_pages.hpp"

#include "tests/catch.hpp"

#include <algorithm>
#include <random>

namespace zabd::admin {
namespace {

/// A member's log, newest first. A search looks at four lines at most, and finds those that are wanted.
struct ShortLog {
    std::vector<std::pair<std::string, bool>> lines;  // time, wanted

    [[nodiscard]] AuditResults search(const std::string& position, std::size_t limit) const {
        AuditResults found;
        auto at = position.empty() ? 0 : std::stoul(position);
        for (const auto end = std::min(at + 4, lines.size()); at < end && found.records.size() < limit; ++at) {
            found.reached = lines[at].first;
            if (lines[at].second) found.records.push_back({"", lines[at].first, std::to_string(at)});
        }
        if (at < lines.size()) found.next = std::to_string(at);
        return found;
    }
};

TEST_CASE("the pages of several audit logs have each record once, newest first", "[admin][audit]") {
    const auto seed = GENERATE(range(1u, 60u));
    CAPTURE(seed);
    std::mt19937 dice(seed);
    const std::size_t limit = 1 + dice() % 5;
    std::map<ServerId, ShortLog> logs;
    std::vector<std::string> expected;
    for (int n = 0, time = 9999; n < 60; ++n, time -= static_cast<int>(dice() % 2)) {
        const bool wanted = dice() % 3 == 0;
        logs[ServerId(1 + dice() % 3)].lines.emplace_back(std::to_string(time), wanted);
        if (wanted) expected.push_back(std::to_string(time));
    }

    std::vector<std::string> got;
    std::string cursor = "1@,2@,3@";
    for (int pages = 0; !cursor.empty(); ++pages) {
        REQUIRE(pages < 100);
        const auto cursors = parse_audit_cursor(cursor).value();
        std::map<ServerId, AuditResults> found;
        for (const auto& [server, position] : cursors) found[server] = logs[server].search(position, limit);
        const auto page = audit_page(cursors, found, limit);
        CHECK(page.records.size() <= limit);
        for (const auto& [server, record] : page.records) got.push_back(record.time);
        cursor = page.next;
    }
    CHECK(got == expected);
}

TEST_CASE("a member that is missing keeps its place, but does not keep the pages going", "[admin][audit]") {
    const AuditCursors asked{{ServerId{1}, "a"}, {ServerId{2}, "b"}};
    CHECK(audit_page(asked, {{ServerId{1}, {.next = "c"}}}, 5).next == "1@c,2@b");
    CHECK(audit_page(asked, {{ServerId{1}, {}}}, 5).next.empty());
    for (const auto* bad : {"x", "1", "@a", "1@a,,2@b", "-1@a"}) CHECK_FALSE(parse_audit_cursor(bad));
}

}  // namespace
}  // namespace zabd::admin
