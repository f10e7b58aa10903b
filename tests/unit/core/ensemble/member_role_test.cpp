#include "core/ensemble/member_role.hpp"

#include "tests/catch.hpp"
#include "tests/unit/core/member_parts.hpp"

namespace zabd::core::test {

TEST_CASE("a member whose zab has lost the role is not available, though it still serves", "[core][member_role]") {
    MemberParts parts(options_of_three_voters());
    parts.now.monotonic += Millis(30);
    CHECK(parts.serve_as(zab::Role::kFollowing) == AttachmentsSeen::kNotAll);
    CHECK(parts.role.serving());
    CHECK(parts.role.leader_link() == MemberParts::kLink);
    CHECK_FALSE(parts.role.available());
    CHECK(parts.status.election_last == Millis(30));

    parts.now.monotonic += Millis(5);
    parts.role.stop_serving();
    parts.role.change({}, parts.out);
    CHECK(parts.role.unserved_since() == parts.now.monotonic);
    CHECK(parts.role.leader_link() == LinkId::kNone);
    CHECK(parts.status.counters.lookings == 2);
}

TEST_CASE("a standalone server takes writes without an election or an event", "[core][member_role]") {
    MemberParts parts;
    CHECK_FALSE(parts.role.accepts_writes());
    CHECK(parts.serve_as(zab::Role::kLeading) == AttachmentsSeen::kAll);
    CHECK(parts.role.accepts_writes());
    CHECK(parts.status.elections == 0);
    CHECK(parts.out.items.empty());
}

}  // namespace zabd::core::test
