#include "storage/checkpoint/rewrite_policy.hpp"

#include "tests/catch.hpp"

#include <chrono>
#include <cstdint>

using namespace zabd;
using namespace zabd::storage;
using namespace std::chrono_literals;

namespace {

/// A policy with a file that follows its decisions, in virtual time. Sizes are in MiB.
class PolicyRun {
public:
    void batch(std::uint64_t file, std::uint64_t dense, std::uint64_t changed) {
        sizes_ = {.file_bytes = file << 20, .dense_bytes = dense << 20};
        policy.note_batch(changed << 20, now);
    }

    /// Returns the number of rewrites in that time.
    int wait(Millis time) {
        int rewrites = 0;
        for (const auto end = now + time; now < end; now += 1s) {
            if (!policy.due(sizes_, now)) continue;
            policy.note_rewrite(sizes_, now);
            sizes_.file_bytes = sizes_.dense_bytes;
            ++rewrites;
        }
        return rewrites;
    }

    /// Every ten minutes a burst needs a large file.
    int bursts(int count) {
        int rewrites = 0;
        for (int n = 0; n < count; ++n) {
            batch(400, 100, 100);
            rewrites += wait(10min);
        }
        return rewrites;
    }

    RewritePolicy policy{{}};
    Instant now{};

private:
    CheckpointSizes sizes_;
};

}  // namespace

TEST_CASE("a file is rewritten when it is much larger than its records and their working space", "[storage][rewrite]") {
    struct Case {
        const char* name;
        std::uint64_t file, dense, changed;
        int within_seconds, within_minutes;
    };
    const auto c = GENERATE(values<Case>({
        {"nine tenths were deleted", 4000, 200, 2000, 1, 0},
        {"half was deleted, by a large batch", 200, 100, 100, 0, 1},
        {"the file has just grown by half", 150, 100, 1, 0, 0},
        {"the gain is tiny", 8, 0, 1, 0, 0},
    }));
    CAPTURE(c.name);
    PolicyRun run;
    run.batch(c.file, c.dense, c.changed);
    CHECK(run.wait(5s) == c.within_seconds);
    CHECK(run.wait(3min) == c.within_minutes);
    CHECK(run.wait(2h) == 0);
}

TEST_CASE("steady changes all over the tree cause no rewrite", "[storage][rewrite]") {
    PolicyRun run;
    for (int n = 0; n < 100; ++n) {
        run.batch(600, 100, 200);
        REQUIRE(run.wait(1min) == 0);
    }
}

TEST_CASE("rewrites end if a workload needs the space again and again", "[storage][rewrite]") {
    PolicyRun run;
    CHECK(run.bursts(6) <= 3);
    CHECK(run.bursts(50) == 0);

    SECTION("but the space returns when the workload ends") { CHECK(run.wait(40min) == 1); }
    SECTION("and at once when most records go") {
        run.batch(400, 10, 100);
        CHECK(run.wait(5s) == 1);
    }
}

TEST_CASE("a rewrite that has lasted does not delay the next one", "[storage][rewrite]") {
    PolicyRun run;
    for (int n = 0; n < 5; ++n) {
        run.batch(4000, 200, 2000);
        CHECK(run.wait(5s) == 1);
        CHECK(run.wait(2h) == 0);
    }
}

TEST_CASE("each failed rewrite doubles the wait for the next attempt", "[storage][rewrite]") {
    PolicyRun run;
    run.batch(4000, 200, 1);
    run.policy.note_failure(run.now);
    run.policy.note_failure(run.now);
    CHECK(run.wait(20s) == 0);
    CHECK(run.wait(1s) == 1);
}
