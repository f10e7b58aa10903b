#include "ops/node_counts.hpp"

#include "tests/catch.hpp"

namespace zabd::ops {
namespace {

std::optional<SrvrAnswer> counted(Zxid zxid, std::uint64_t nodes, const char* version = "3.9.3") {
    return SrvrAnswer{.role = "follower", .zxid = zxid, .nodes = nodes, .version = version};
}

TEST_CASE("trees differ only if many answers show it at the same transaction", "[ops][health]") {
    const auto zxid = Zxid::of(1, 7);
    const auto ours = counted(zxid, 30, "3.8.0-zabd-1");
    NodeCounts counts;
    const auto add = [&](const std::optional<SrvrAnswer>& other, int rounds = NodeCounts::kWitnesses) {
        for (int i = 0; i < rounds; ++i) counts.add(std::vector{ours, other});
    };
    std::vector<NodeCounts::Difference> expected;
    SECTION("a ZooKeeper member lacks nodes") {
        add(counted(zxid, 10));
        expected.push_back({.smaller = 1, .larger = 0, .nodes = 20});
    }
    SECTION("a new ZooKeeper leader has more") {
        add(counted(Zxid::of(2, 0), 31));
        expected.push_back({.smaller = 0, .larger = 1, .nodes = 1});
    }
    SECTION("it lags, or counts during a transaction") {
        add(counted(Zxid::of(1, 6), 29));
        add(counted(zxid, 31), NodeCounts::kWitnesses - 1);
        add(counted(zxid, 32), 1);
        CHECK(counts.undecided());
        add(counted(zxid, 30), 1);
        add(counted(zxid, 31));
    }
    SECTION("it is down") { add(std::nullopt); }
    SECTION("both are zabd") { add(counted(zxid, 10, "3.8.0-zabd-1")); }
    CHECK_FALSE(counts.undecided());
    CHECK(counts.differences() == expected);
}

}  // namespace
}  // namespace zabd::ops
