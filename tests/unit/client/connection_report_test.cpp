#include "client/connection_report.hpp"

#include "tests/catch.hpp"

#include <vector>

namespace zabd::client::tests {

TEST_CASE("the cause names one of several servers, and stays until there is a session", "[client][report]") {
    std::vector<std::string> lines;
    const Options options{.log = [&](const std::string& line) { lines.push_back(line); }};
    const HostRotation rotation({{"a"}, {"b"}}, options, 1);
    ConnectionReport report(options, rotation);
    report.unreachable({"a"}, "refused");
    report.connected({"b"});
    CHECK(report.error() == "a:2181: refused");
    report.established(State::kConnectedReadOnly, SessionId{0x1a}, Millis(9));
    CHECK(report.error().empty());
    report.lost("reset");
    report.disconnected();
    CHECK(report.error() == "b:2181: reset");
    CHECK(report.server().empty());
    CHECK(lines == std::vector<std::string>{"cannot connect to a:2181: refused",
                                            "connected to b:2181 (read-only): session 0x1a, timeout 9 ms"});
}

}  // namespace zabd::client::tests
