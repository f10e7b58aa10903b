#include "client/waiters.hpp"

#include "tests/catch.hpp"
#include "tests/unit/client/dialogue.hpp"

namespace zabd::client::tests {

TEST_CASE("a waiter ends by its deadline, by cancellation, or with the outcome", "[client][waiters]") {
    Waiters waiters;
    const auto add = [&](std::uint64_t number, Instant deadline) {
        auto outcome = std::make_shared<Outcome>();
        waiters.add(number, Dialogue::call(outcome), deadline);
        return outcome;
    };
    const auto number = waiters.new_number();
    const auto cancelled = add(number, Instant(3s));
    const auto early = add(waiters.new_number(), Instant(1s));
    const auto patient = add(waiters.new_number(), Instant(2s));

    waiters.finish(std::nullopt, Instant(1s));
    CHECK(*early == Errc::kOperationTimeout);
    CHECK(waiters.first_deadline() == Instant(2s));
    waiters.cancel(number);
    waiters.finish(std::error_code(), Instant(9s));
    CHECK(cancelled->error == std::errc::operation_canceled);
    CHECK(*patient == Errc{});
    CHECK(waiters.empty());
}

}  // namespace zabd::client::tests
