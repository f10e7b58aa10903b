#include "core/clients/lock_delay.hpp"

#include "tests/catch.hpp"
#include "zab/epoch_floor.hpp"

namespace zabd::core {

TEST_CASE("the lock delay counts from the restore", "[core][lock-delay]") {
    constexpr std::int64_t kRestoreMs = 1'800'000'000'999;
    constexpr Millis kTimeout{40'000};
    const auto epoch = zab::epoch_floor(WallTime{kRestoreMs});
    const bool first_start = GENERATE(false, true);
    for (const Millis passed : {Millis(0), Millis(1), Millis(25'500), kTimeout}) {
        const auto left = lock_delay_left(epoch, WallTime{kRestoreMs + passed.count()}, kTimeout, first_start);
        CHECK(passed + left >= kTimeout);
        CHECK(passed + left <= kTimeout + Millis(2000));
    }
    CHECK(lock_delay_left(epoch + 3, WallTime{kRestoreMs + 60'000}, kTimeout, first_start) == Millis(0));

    const auto without_clock = first_start ? kTimeout : Millis(0);
    CHECK(lock_delay_left(2000, WallTime{kRestoreMs}, kTimeout, first_start) == without_clock);
    CHECK(lock_delay_left(epoch + 86'400, WallTime{kRestoreMs}, kTimeout, first_start) == without_clock);
    CHECK(lock_delay_left(epoch, WallTime{}, kTimeout, first_start) == without_clock);
}

}  // namespace zabd::core
