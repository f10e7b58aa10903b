#include "ops/subtree/counters.hpp"

#include "tests/catch.hpp"

namespace zabd::ops::subtree {

TEST_CASE("a counter is that of the source, and above the numbers of the children", "[counters]") {
    struct Case {
        std::optional<std::int64_t> of_source;
        std::string child;
        std::int64_t needed;
    };
    const auto c = GENERATE(values<Case>({
        {std::nullopt, "plain", 1},
        {std::nullopt, "n-000000007", 1},
        {std::nullopt, "0000000007", 8},
        {std::nullopt, "host10000000007", 8},
        {std::nullopt, "n-1500000000", 1'500'000'001},
        {std::nullopt, "n-2147483647", 1},
        {std::nullopt, "n-9999999999", 1},
        {std::nullopt, "ms-1700123456789", 1},
        {20, "n-0000000007", 20},
        {20, "n-0500000000", 500'000'001},
        {20, "seconds-1700000000", 20},
        {1'500'000'000, "n-1500000003", 1'500'000'004},
    }));
    CAPTURE(c.child);
    NeededCounters counters("/q-0000000005");
    counters.add({.path = "/q-0000000005", .data = {}, .acl = {}, .counter = c.of_source});
    counters.add({"/q-0000000005/" + c.child, {}, {}});
    CHECK(counters.of("/q-0000000005") == c.needed);
    CHECK(counters.of("/") == 0);
}

TEST_CASE("many counters are taken early, except those that may get more children", "[counters]") {
    NeededCounters counters("/");
    NeededCounters::ByPath taken;
    std::int64_t parents = 0;
    while (taken.empty() && parents < 100'000) {
        const auto parent = "/" + std::to_string(++parents);
        counters.add({parent, {}, {}});
        counters.add({parent + "/child", {}, {}});
        taken = counters.take_if_many();
    }
    CHECK(std::ssize(taken) == parents - 1);
    CHECK(counters.of("/") == parents);
    CHECK(counters.of("/" + std::to_string(parents)) == 1);
    CHECK(counters.take_if_many().empty());
    CHECK(counters.take_all().size() == 2);
}

}  // namespace zabd::ops::subtree
