#include "server/monitor/log_rate_limiter.hpp"

#include "tests/catch.hpp"

using namespace std::chrono_literals;
using namespace zabd;
using namespace zabd::server;
using Lines = std::vector<std::string>;

namespace {

constexpr Instant kStart{1000s};

struct Limited {
    LogRateLimiter limit;
    int texts = 0;

    std::optional<std::string> add(const std::string& subject, Instant now, LogTopic kind = LogTopic::kClientProtocol) {
        return limit.add(kind, subject, now, [&] {
            ++texts;
            return "refused " + subject;
        });
    }
};

}  // namespace

TEST_CASE("an event is logged once, then counted, ever more seldom", "[server][line_limit]") {
    Limited log;
    CHECK(log.add("a", kStart) == "refused a");
    for (int n = 0; n < 1000; ++n) CHECK_FALSE(log.add("a", kStart + 1s));
    CHECK(log.texts == 1);
    CHECK(log.limit.due(kStart + 59s).empty());
    CHECK(log.limit.due(kStart + 60s) == Lines{"refused a; repeated=1000 seconds=60"});
    CHECK_FALSE(log.add("a", kStart + 61s));
    CHECK(log.limit.due(kStart + 179s).empty());
    CHECK(log.limit.due(kStart + 180s) == Lines{"refused a; repeated=1 seconds=120"});

    // A day of it costs less than thirty lines.
    std::size_t lines = 0;
    for (auto now = kStart + 180s; now < kStart + 24h; now += 1s) {
        CHECK_FALSE(log.add("a", now));
        lines += log.limit.due(now).size();
    }
    CHECK(lines < 30);
}

TEST_CASE("after a pause without any, the next event is the first again", "[server][line_limit]") {
    Limited log;
    CHECK(log.add("a", kStart));
    CHECK(log.limit.due(kStart + 60s).empty());
    CHECK(log.add("a", kStart + 61s));
}

TEST_CASE("subjects and kinds are told apart, and a flood of subjects is one", "[server][line_limit]") {
    Limited log;
    CHECK(log.add("a", kStart));
    CHECK(log.add("a", kStart, LogTopic::kClientAhead));
    std::size_t logged = 1;
    for (int n = 0; n < 10'000; ++n) logged += log.add(std::to_string(n), kStart) ? 1 : 0;
    CHECK(logged == LogRateLimiter::kSubjectsMax + 1);
    CHECK(log.limit.due(kStart + 60s) == Lines{"refused 15; repeated=9984 seconds=60, others included"});
}
