#include "core/ensemble/reconfig.hpp"

#include "tests/catch.hpp"
#include "tests/unit/core/member_parts.hpp"
#include "wire/requests.hpp"

namespace zabd::core::test {

TEST_CASE("a reconfig that is refused becomes a transaction with the first error", "[core][reconfig]") {
    MemberParts parts;
    Reconfigs reconfigs(parts.core, parts.peers);
    const auto result = [&](std::string_view body) {
        reconfigs.propose(LinkId::kNone, {.session = SessionId{7}}, body, parts.out);
        parts.commit();
        return parts.last_result();
    };
    const auto request = wire::encoded(wire::ReconfigRequest{});
    CHECK(result("cut") == wire::ErrorCode::kMarshallingError);
    CHECK(result(request) == wire::ErrorCode::kReconfigDisabled);
    parts.options.reconfig_enabled = true;
    CHECK(result(request) == wire::ErrorCode::kUnimplemented);
    CHECK(parts.pipeline.zxid_applied().counter() == 3);
}

}  // namespace zabd::core::test
