#include "storage/checkpoint/stable_policy.hpp"

#include "tests/catch.hpp"

namespace zabd::storage {
namespace {

constexpr std::uint64_t kRenewalBytes = 1000;

Instant second(int count) { return Instant{} + std::chrono::seconds(count); }

/// The stable checkpoint at zxid 10 was current from second 0, and one at zxid 20 has replaced it.
StablePolicy renewed_at(int seconds, std::optional<int> opened_at = std::nullopt) {
    StablePolicy policy;
    policy.set_current(StablePolicy::Base{Zxid{10}, 0}, second(0));
    if (opened_at) policy.note_opened(second(*opened_at));
    policy.set_current(StablePolicy::Base{Zxid{20}, kRenewalBytes}, second(seconds));
    return policy;
}

Zxid needed_at(StablePolicy& policy, int seconds, std::uint64_t log_bytes = kRenewalBytes, Zxid log_begin = {}) {
    policy.expire(log_begin, log_bytes, kRenewalBytes, second(seconds));
    return policy.oldest() ? policy.oldest()->zxid : kZxidUnknown;
}

TEST_CASE("a stable checkpoint is renewed when the log has grown and the checkpoint has advanced", "[checkpoint]") {
    CHECK(StablePolicy().due(Zxid{1}, 0, kRenewalBytes));
    const auto policy = renewed_at(5);
    CHECK_FALSE(policy.due(Zxid{30}, 2 * kRenewalBytes - 1, kRenewalBytes));
    CHECK_FALSE(policy.due(Zxid{20}, 2 * kRenewalBytes, kRenewalBytes));
    CHECK(policy.due(Zxid{30}, 2 * kRenewalBytes, kRenewalBytes));
}

TEST_CASE("the log of a former stable checkpoint stays while a copier may need it", "[checkpoint]") {
    struct Case {
        const char* name;
        StablePolicy policy;
        int until;
    };
    auto c = GENERATE(values<Case>({
        {"it was opened", renewed_at(5, 2), 3602},
        {"an incremental copy may have it", renewed_at(100), 200},
        {"it was current for a day", renewed_at(86'400), 90'000},
    }));
    CAPTURE(c.name);
    CHECK(needed_at(c.policy, c.until - 1) == Zxid{10});
    CHECK(needed_at(c.policy, c.until) == Zxid{20});
}

TEST_CASE("a short-lived stable checkpoint that nobody opened keeps no log", "[checkpoint]") {
    auto policy = renewed_at(5);
    CHECK(needed_at(policy, 5) == Zxid{20});
}

TEST_CASE("file copies keep a bounded log, and none that has a gap", "[checkpoint]") {
    auto policy = renewed_at(5, 2);
    const auto limit = kRenewalBytes + StablePolicy::kLagBytesMax;
    CHECK(needed_at(policy, 6, limit) == Zxid{10});
    CHECK(needed_at(policy, 6, limit + 1) == Zxid{20});
    CHECK(needed_at(policy, 6, limit + 1, Zxid{21}) == kZxidUnknown);
}

}  // namespace
}  // namespace zabd::storage
