#include "core/log_times.hpp"

#include "tests/catch.hpp"

namespace zabd::core {

TEST_CASE("a record that takes the place of a truncated one has times of its own", "[core][log_times]") {
    const auto at = [](int ms) { return Instant{Millis(ms)}; };
    LogTimes times;
    times.logged(Zxid::of(1, 1), at(10));
    times.logged(Zxid::of(1, 2), at(11));
    times.durable(Zxid::of(1, 2), at(15));
    times.truncated(Zxid::of(1, 1));
    times.logged(Zxid::of(2, 1), at(20));
    times.durable(Zxid::of(2, 1), at(27));

    times.applied(Zxid::of(1, 1));
    CHECK(times.of_applied().logged == at(10));
    CHECK(times.of_applied().durable == at(15));
    times.applied(Zxid::of(2, 1));
    CHECK(times.of_applied().zxid == Zxid::of(2, 1));
    CHECK(times.of_applied().logged == at(20));
    CHECK(times.of_applied().durable == at(27));
}

}  // namespace zabd::core
