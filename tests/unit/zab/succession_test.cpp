#include "zab/succession.hpp"

#include "tests/catch.hpp"
#include "tests/unit/zab/bench.hpp"
#include "zab/epoch_floor.hpp"

#include <string>

namespace zabd::zab {
namespace {

constexpr WallTime kToday{1'800'000'000'000};
constexpr Zxid kLastWrite = Zxid::of(5, 9);

/// Server 1 of two voters. Server 4 observes.
Bench production_member(const Lineage& lineage = {HistoryId{7}}) {
    const auto lines = Configuration::parse("server.1=a:1:2\nserver.2=b:1:2\nserver.4=d:1:2:observer\n").value();
    return {{.membership = lines.membership, .config_text = lines.text},
            {.applied = kLastWrite,
             .log_begin = kLastWrite,
             .hard_state = {.accepted_epoch = 5, .current_epoch = 5, .has_history = true, .lineage = lineage}}};
}

ElectionMessage from_promoted_observer() {
    return {ServerId{4},
            {.state = wire::PeerState::kLeading,
             .leader = 4,
             .epoch = epoch_floor(kToday),
             .config = "server.4=d:1:2",
             .zabd = {{.established = true, .history = HistoryId{8}, .restored = true}}}};
}

TEST_CASE("only a successor at a member's address fences", "[zab][succession]") {
    auto message = from_promoted_observer();
    auto& sent = message.notification;
    bool fences = false;
    SECTION("a promoted observer") { fences = true; }
    SECTION("with a wildcard") {
        sent.config = "server.4=0.0.0.0:1:2\nserver.2=b:1:2";
        fences = true;
    }
    SECTION("a clone with one of our lines") { sent.config = "server.4=x:1:2\nserver.1=a:1:2"; }
    SECTION("a clone with a wildcard") { sent.config = "server.4=0.0.0.0:1:2\nserver.2=y:1:2\nserver.1=a:1:2"; }
    SECTION("a drill on another port") { sent.config = "server.4=d:3:4"; }
    SECTION("it has lost its quorum") {
        const auto first = Zxid::of(epoch_floor(kToday), 1);
        sent.zabd->established = false;
        sent.zabd->branch = {.timelines = {{.id = TimelineId{3}, .first = first}}, .last = first};
        SECTION("after a promotion") { fences = true; }
        SECTION("but only ever ran alone") { sent.zabd->branch.timelines.back().alone = true; }
        SECTION("but has our lines") { sent.config = production_member().replica.options().config_text; }
    }
    SECTION("it has never served") { sent.zabd->established = false; }
    SECTION("it was founded empty") { sent.zabd->restored = false; }
    SECTION("it is a drill") { sent.zabd->history = HistoryId{0x3000'0000'0000'0008}; }
    SECTION("it is earlier") { sent.epoch = 4; }
    SECTION("it has our history") { sent.zabd->history = HistoryId{7}; }
    SECTION("its certificate is no member's") { message.unauthenticated = true; }
    auto bench = production_member();
    Succession succession(bench.replica, bench.hard_state, bench.evidence);
    Outputs out;
    succession.start(out);
    succession.on(message, out);
    CHECK(succession.stands_aside() == fences);
    CHECK(bench.replica.hard_state().fenced == fences);
}

TEST_CASE("the clock advances only an unused restored history, and by a day at most", "[zab][succession]") {
    const bool unused = GENERATE(false, true);
    auto bench = production_member({.id = HistoryId{7}, .first = unused ? kLastWrite : Zxid::of(4, 1)});
    Succession succession(bench.replica, bench.hard_state, bench.evidence);
    Outputs out;
    succession.set_wall_clock(kToday);
    CHECK(succession.begin_leading(out) == (unused ? 86'405U : 0U));
}

}  // namespace
}  // namespace zabd::zab
