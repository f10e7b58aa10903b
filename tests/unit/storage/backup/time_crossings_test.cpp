#include "storage/backup/time_crossings.hpp"

#include "tests/catch.hpp"

namespace zabd::backup {

TEST_CASE("a time is found although a clock has jumped, or else all places are named", "[backup][clock]") {
    struct Case {
        const char* name;
        std::vector<std::int64_t> seconds;  // of a state at zxid 0, and of the transactions from 1 on
        std::int64_t wanted;
        std::vector<int> zxids;  // -1: where nothing is known
    };
    const auto c = GENERATE(values<Case>({
        {"a steady clock", {100, 110, 120, 130}, 125, {2}},
        {"the time of a transaction", {100, 110, 120, 120, 130}, 120, {3}},
        {"after all", {100, 110}, 500, {1}},
        {"before all", {100, 110}, 50, {-1}},
        {"ahead for a moment, earlier", {100, 7300, 102, 110, 120}, 115, {3}},
        {"ahead for a moment, later", {100, 110, 120, 7400, 130}, 115, {1}},
        {"ahead when the archive began", {7300, 102, 110, 120}, 115, {2}},
        {"ahead for the last transaction", {100, 7300, 102}, 115, {2}},
        {"behind for a moment, later", {9100, 9110, 9120, 1930, 9140}, 9115, {1}},
        {"behind for a moment, earlier", {9100, 1905, 9110, 9120}, 9115, {2}},
        {"behind for the write next to the moment", {9100, 9110, 1918, 9120}, 9115, {1, 2}},
        {"ahead for the write next to the moment", {100, 110, 7312, 120}, 115, {1, 2}},
        {"a small correction before a long pause", {100, 110, 108, 500}, 300, {2}},
        {"a correction that the clock has caught up with", {100, 400, 110, 410, 9000}, 5000, {3}},
        {"set back for good, so the time came twice", {100, 110, 120, 7300, 105, 112, 118}, 115, {1, 5}},
        {"too few transactions to tell ahead from behind", {100, 7300, 400, 20'000}, 3000, {0, 2}},
    }));
    CAPTURE(c.name);
    TimeCrossings crossings(c.wanted * 1000);
    crossings.add_state({}, c.seconds.front() * 1000);
    for (std::size_t at = 1; at < c.seconds.size(); ++at) crossings.add_transaction(Zxid{at}, c.seconds[at] * 1000);
    std::vector<int> found;
    for (const auto& zxid : crossings.candidates()) found.push_back(zxid ? static_cast<int>(zxid->value) : -1);
    CHECK(found == c.zxids);
}

TEST_CASE("a member's clock shows a write from the future, and settles one from the past", "[backup][clock]") {
    const bool ahead = GENERATE(true, false);
    TimeCrossings crossings(9'115'000);
    crossings.add_state({}, 9'100'000);
    crossings.add_transaction(Zxid{1}, ahead ? 16'000'000 : 1'000'000);
    crossings.add_upper_bound(9'112'000);
    if (!ahead) crossings.add_transaction(Zxid{2}, 9'120'000);
    using Zxids = std::vector<std::optional<Zxid>>;
    CHECK(crossings.candidates() == (ahead ? Zxids{Zxid{}, Zxid{1}} : Zxids{Zxid{1}}));
}

TEST_CASE("a new leader whose clock is a little behind raises no doubt", "[backup][clock]") {
    TimeCrossings crossings(1000);
    crossings.add_state({}, 900);
    std::uint64_t zxid = 0;
    for (const std::int64_t time_ms : {990, 1010, 980, 1020}) crossings.add_transaction(Zxid{++zxid}, time_ms);
    CHECK(crossings.candidates() == std::vector<std::optional<Zxid>>{Zxid{1}});
}

}  // namespace zabd::backup
