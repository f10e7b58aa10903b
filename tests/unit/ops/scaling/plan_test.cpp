#include "ops/scaling/plan.hpp"

#include "tests/catch.hpp"

namespace zabd::ops::scaling {

TEST_CASE("the check of a quorum names the members that are away, and those that nobody could ask", "[ops][scaling]") {
    const auto with_ports = *zab::Configuration::parse("server.1=a:1:2;3,server.2=b:1:2;3,server.3=c:1:2;3");
    CHECK(check_quorum("now", with_ports, {ServerId{1}}).line ==
          "a quorum now: 2 of 3 participants serve; not server.1");
    CHECK_FALSE(check_quorum("now", with_ports, {ServerId{1}, ServerId{3}}).holds);

    const auto without = *zab::Configuration::parse("server.1=a:1:2;3,server.2=b:1:2,server.3=c:1:2");
    const auto check = check_quorum("now", without, {ServerId{1}});
    CHECK(check.holds);
    CHECK(check.line ==
          "a quorum now: 2 of 3 participants may serve; not server.1; not asked, for lack of a client port: server.2, "
          "server.3");
}

}  // namespace zabd::ops::scaling
