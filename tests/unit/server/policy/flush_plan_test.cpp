#include "server/policy/flush_plan.hpp"

#include "tests/catch.hpp"

namespace zabd::server {

TEST_CASE("what is flushed at the end of a batch", "[server][policy]") {
    struct Case {
        const char* name;
        BatchFacts facts;
        FlushPlan plan;
    };
    const auto c = GENERATE(values<Case>({
        {"a lone write", {.outstanding = 1, .unflushed = 1}, {.log = true, .peers = true, .clients_first = true}},
        {"other requests wait", {.outstanding = 3, .unflushed = 1}, {.log = true, .peers = true}},
        {"the commit delay holds proposals", {.outstanding = 2, .unflushed = 1, .delayed = true}, {}},
        {"but no commit", {.outstanding = 2, .unflushed = 1, .delayed = true, .committed = true}, {.peers = true}},
        {"reads", {}, {.peers = true, .clients_first = true}},
    }));
    CAPTURE(c.name);
    CHECK(plan_flush(c.facts) == c.plan);
}

}  // namespace zabd::server
