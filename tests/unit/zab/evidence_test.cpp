#include "zab/evidence.hpp"

#include "tests/catch.hpp"
#include "wire/ensemble_key.hpp"
#include "zab/epoch_floor.hpp"
#include "zab/quorum_peer.hpp"

namespace zabd::zab {
namespace {

constexpr WallTime kThisMorning{1'800'000'000'000};
constexpr HistoryId kOwnHistory{7};
constexpr Zxid kOwnEnd = Zxid::of(0, 9);

Branch own_branch(Zxid last) { return {{{TimelineId{1}, Zxid{}, Zxid::of(0, 1), true, true}}, last, last}; }

Recovered with_data(Provenance provenance = Provenance::kOwn) {
    HardState state{.has_history = true, .lineage = {kOwnHistory}, .timelines = own_branch({}).timelines};
    state.provenance = provenance;
    return {.applied = kOwnEnd, .log_begin = kOwnEnd, .hard_state = state};
}

/// Our files up to the time 100, and those of a restored history from 200 on.
ArchiveRead with_successor() {
    const auto end = Zxid::of(epoch_floor(kThisMorning), 5);
    const Lineage restored{HistoryId{0x2000'0000'0000'0001}, kOwnHistory, kOwnEnd, Zxid::of(2000, 1)};
    return {end,
            {{{kOwnHistory}, {own_branch(kOwnEnd)}, WallTime{0}, WallTime{100}},
             {restored, {{.last = end, .committed = end}}, WallTime{200}, WallTime{300}}}};
}

/// A standalone server that has just started.
struct Starting {
    Starting(const Recovered& found, EvidenceOptions evidence) : peer({.evidence = std::move(evidence)}, found) {
        step(Start{kThisMorning});
    }
    void step(const Input& input) { peer.step(now, input, out); }
    void wait(Millis time) {
        for (const auto until = now + time; now < until; step(Tick{kThisMorning})) now += Millis(100);
    }

    QuorumPeer peer;
    Instant now{};
    std::vector<Output> out;
};

TEST_CASE("only a successor that began after our last file replaces us", "[zab][evidence]") {
    const bool late = GENERATE(false, true);
    auto read = with_successor();
    auto& other = read.histories.back();
    bool replaced = false;
    SECTION("a successor") { replaced = true; }
    SECTION("a successor's successor") {
        other.lineage.parent = HistoryId{99};
        replaced = true;
    }
    SECTION("our own files have expired") {
        read.histories.erase(read.histories.begin());
        replaced = true;
    }
    SECTION("a drill") { other.lineage.id = HistoryId{0x3000'0000'0000'0001}; }
    SECTION("an id that does not tell") { other.lineage.id = HistoryId{0x6000'0000'0000'0001}; }
    SECTION("we have archived since it began") { read.histories.front().last_written = WallTime{201}; }
    SECTION("another ensemble's archive") {
        other.lineage.parent = HistoryId{99};
        read.histories.erase(read.histories.begin());
    }
    Starting server(with_data(), {.archives = 1});
    server.wait(late ? kArchiveWait : kArchiveWait / 2);
    CHECK(server.peer.serving() == late);
    server.step(read);
    CHECK(server.peer.serving() == !replaced);
    CHECK(server.peer.hard_state().fenced == replaced);
    CHECK(server.peer.withholds_data() == replaced);
}

TEST_CASE("a fence holds at the next start, without the archive", "[zab][evidence]") {
    auto found = with_data();
    found.hard_state.fenced = true;
    const Starting server(found, {});
    CHECK(server.peer.why_not_serving().contains("fenced"));
}

TEST_CASE("a server that is behind any of its archives does not serve", "[zab][evidence]") {
    const bool late = GENERATE(false, true);
    Starting server(with_data(), {.archives = 2});
    server.step(ArchiveRead{kOwnEnd, {{{kOwnHistory}, {own_branch(kOwnEnd)}}}});
    CHECK_FALSE(server.peer.serving());
    if (late) server.wait(kArchiveWait);
    server.step(ArchiveRead{Zxid::of(0, 10), {{{kOwnHistory}, {own_branch(Zxid::of(0, 10))}}}});
    CHECK(server.peer.why_not_serving().contains("zabd restore"));
    CHECK(server.peer.hard_state().fenced == late);  // it may have written since
}

TEST_CASE("an empty server waits beside earlier data, unless it is initialized", "[zab][evidence]") {
    const bool in_archive = GENERATE(false, true);
    const bool initialized = GENERATE(false, true);
    Recovered found;
    if (initialized) wire::mark_as_new(found.hard_state.secret);
    Starting server(found, {.set_aside = in_archive ? "" : "/data/zabd.old", .archives = 1});
    server.step(ArchiveRead{in_archive ? kOwnEnd : Zxid{}});
    REQUIRE(server.peer.serving() == initialized);
    if (initialized) {
        CHECK(server.peer.next_zxid().epoch() == epoch_floor(kThisMorning));
    } else {
        CHECK(server.peer.why_not_serving().contains(in_archive ? "up to zxid=0x9" : "/data/zabd.old"));
        CHECK_FALSE(server.peer.why_not_serving().contains("initialize"));
    }
}

TEST_CASE("an empty server whose archive is away repeats no token, and stops if it had data", "[zab][evidence]") {
    const bool had_data = GENERATE(false, true);
    Starting server({}, {.archives = 1});
    server.wait(kArchiveWait);
    REQUIRE(server.peer.serving());
    CHECK(server.peer.next_zxid().epoch() == epoch_floor(kThisMorning));
    server.step(ArchiveRead{had_data ? kOwnEnd : Zxid{}});
    CHECK(server.peer.serving() == !had_data);
}

TEST_CASE("a standalone server on a file copy takes its epoch from the clock", "[zab][evidence]") {
    CHECK(Starting(with_data(), {}).peer.next_zxid() == Zxid::of(0, 10));
    const Starting server(with_data(Provenance::kCopy), {});
    CHECK(server.peer.next_zxid() == Zxid::of(epoch_floor(kThisMorning), 1));
    CHECK(server.peer.hard_state().provenance == Provenance::kOwn);
}

}  // namespace
}  // namespace zabd::zab
