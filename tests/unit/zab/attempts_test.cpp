#include "zab/election/attempts.hpp"

#include "tests/catch.hpp"

#include <vector>

namespace zabd::zab {
namespace {

/// The pauses after attempts that each last so long, and serve in these epochs. 0: it does not serve.
std::vector<std::int64_t> pauses_after(Millis length, const std::vector<Epoch>& epochs) {
    ElectionBackoff backoff;
    Instant now{};
    std::vector<std::int64_t> pauses;
    for (const auto epoch : epochs) {
        backoff.begin(now);
        if (epoch != 0) backoff.serves(epoch);
        const auto ended = now + length;
        now = backoff.end(ended);
        pauses.push_back((now - ended).count());
    }
    return pauses;
}

TEST_CASE("attempts that fail at once become rarer, and others do not wait", "[zab][attempts]") {
    using Pauses = std::vector<std::int64_t>;
    CHECK(pauses_after(Millis(0), {0, 0, 0, 0, 0, 0, 0, 1, 0}) == Pauses{0, 50, 100, 200, 400, 800, 800, 0, 0});
    CHECK(pauses_after(Millis(0), {1, 1, 1, 1}) == Pauses{0, 0, 50, 100});
    CHECK(pauses_after(Millis(0), {1, 2, 3, 4}) == Pauses{0, 0, 0, 0});
    CHECK(pauses_after(Millis(1000), {0, 0, 0, 1, 1, 1}) == Pauses{0, 0, 0, 0, 0, 0});
}

}  // namespace
}  // namespace zabd::zab
