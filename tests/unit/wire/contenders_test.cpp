#include "wire/contenders.hpp"

#include "tests/catch.hpp"

#include <string>
#include <vector>

namespace zabd::wire {
namespace {

const std::string kUuid = "01234567-89ab-cdef-0123-456789abcdef";
const std::string kHex = "0123456789abcdef0123456789abcdef";

TEST_CASE("every known form of a contender's name is understood", "[wire][contenders]") {
    struct Case {
        std::string name;
        Dialect dialect;
        Share share;
        std::int32_t number;
    };
    const auto c = GENERATE(values<Case>({
        {"_c_" + kUuid + "-lock-0000000042", Dialect::kCurator, Share::kExclusive, 42},
        {"_c_" + kUuid + "-latch-0000000000", Dialect::kCurator, Share::kExclusive, 0},
        {"_c_" + kUuid + "-__WRIT__0000000007", Dialect::kCurator, Share::kExclusive, 7},
        {"_c_" + kUuid + "-__READ__0000000008", Dialect::kCurator, Share::kShared, 8},
        {"lock-2147483647", Dialect::kCurator, Share::kExclusive, 2147483647},
        {"_c_" + kHex + "-lock-0000000003", Dialect::kGoZk, Share::kExclusive, 3},
        {kHex + "__lock__0000000009", Dialect::kKazoo, Share::kExclusive, 9},
        {kHex + "__rlock__0000000010", Dialect::kKazoo, Share::kShared, 10},
        {"x-72057594037927936-0000000001", Dialect::kZooKeeper, Share::kExclusive, 1},
        {"x--72057594037927936-0000000001", Dialect::kZooKeeper, Share::kExclusive, 1},
        {"x-0100000000000f00-0000000002", Dialect::kZooKeeper, Share::kExclusive, 2},
        {"n_0000000004", Dialect::kZooKeeper, Share::kExclusive, 4},
        // The counter has wrapped: the sign takes the place of a digit, as long as there are ten.
        {"_c_" + kUuid + "-lock--000000005", Dialect::kCurator, Share::kExclusive, -5},
        {"_c_" + kUuid + "-lock--2147483648", Dialect::kCurator, Share::kExclusive, -2147483647 - 1},
        {kHex + "__lock__-000000005", Dialect::kKazoo, Share::kExclusive, -5},
        {"x-12--000000005", Dialect::kZooKeeper, Share::kExclusive, -5},
    }));
    CAPTURE(c.name);
    const auto contender = parse_contender(c.name);
    REQUIRE(contender.has_value());
    CHECK(contender->name == c.name);
    CHECK(contender->dialect == c.dialect);
    CHECK(contender->share == c.share);
    CHECK(contender->number == c.number);
}

TEST_CASE("a stranger's node is no contender", "[wire][contenders]") {
    const auto name = GENERATE(values<std::string>({
        "",
        "config",
        "lock-",
        "lock-17",
        "lock-00000000017x",
        "lock-2147483648",
        "_c_",
        "_c_" + kUuid,
        "_c_" + kUuid + "-",
        "_c_" + kUuid + "-lease-0000000001",
        "_c_" + kUuid.substr(1) + "-lock-0000000001",
        "_c_" + kHex + "-latch-0000000001",
        kHex,
        kHex + "__party__0000000001",
        kHex.substr(1) + "__lock__0000000001",
        "__lock__0000000001",
        "x-",
        "x--",
        "x-1",
        "x-1-",
        "x-yz-0000000001",
        "queue-0000000001",
    }));
    CAPTURE(name);
    CHECK_FALSE(parse_contender(name).has_value());
}

TEST_CASE("a lease tells its limit, unless it is Curator's", "[wire][contenders]") {
    const auto ours = parse_lease("_c_" + kUuid + "-" + lease_base(12) + "0000000007").value();
    CHECK((ours.share == Share::kLease && ours.number == 7 && ours.limit == 12U));
    CHECK_FALSE(parse_lease("_c_" + kUuid + "-lease-0000000007").value().limit);
    for (const auto* name : {"release-notes", "lease-7", "lock-0000000007", ""}) CHECK_FALSE(parse_lease(name));
}

}  // namespace
}  // namespace zabd::wire
