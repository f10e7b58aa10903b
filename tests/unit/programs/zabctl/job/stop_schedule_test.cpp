#include "programs/zabctl/job/stop_schedule.hpp"

#include "tests/catch.hpp"

#include <functional>
#include <vector>

namespace zabd::zabctl {
namespace {

constexpr int kNever = -1;

Instant at(int ms) { return Instant(Millis(ms)); }
JobLease lease_from(int ms) { return JobLease::confirmed(at(ms), Millis(10'000)); }

void term(StopSchedule& schedule, Instant now) { schedule.request_stop(now, SIGTERM); }
void hup(StopSchedule& schedule, Instant now) { schedule.request_stop(now, SIGHUP); }

TEST_CASE("a job gets SIGTERM once, and SIGKILL before its session can expire", "[job]") {
    using S = StopSchedule;
    struct Case {
        const char* name;
        std::vector<std::function<void(S&, Instant)>> events;  // after one second
        bool renewed;
        int terminated_ms;
        int killed_ms;
        bool lost;
    };
    const auto c = GENERATE(values<Case>({
        {"nothing happens", {}, true, kNever, kNever, false},
        {"the lease runs out", {}, false, 6'000, 7'000, true},
        {"the node is deleted", {&S::revoke}, false, 1'000, 2'000, true},
        {"zabctl is killed", {&S::wrapper_ended}, false, 1'000, 7'000, true},
        {"asked once", {term}, true, 1'100, kNever, false},
        {"asked once, with an echo", {term, term}, true, 1'100, kNever, false},
        {"asked once, in an outage", {term}, false, 1'100, 7'000, true},
        {"asked twice", {term, hup}, true, 1'100, 21'100, false},
        {"children outlive a killed command", {&S::command_ended}, true, 1'500, 21'500, false},
        {"children outlive the command", {&S::command_ended, &S::linger}, true, 21'000, 41'000, false},
        {"they are asked to stop", {&S::command_ended, &S::linger, term}, true, 1'100, 21'100, false},
        {"their lease runs out", {&S::command_ended, &S::linger}, false, 6'000, 7'000, true},
    }));
    CAPTURE(c.name);
    StopSchedule schedule(lease_from(0), Millis(20'000));
    int terminated_ms = kNever;
    int killed_ms = kNever;
    for (const auto& event : c.events) event(schedule, at(1'000));
    for (int ms = 1'000; ms < 60'000 && killed_ms == kNever; ms += 100) {
        if (c.renewed) schedule.renew(lease_from(ms));
        if (at(ms) < schedule.next_signal_at()) continue;
        const int signal = schedule.poll_signal(at(ms));
        if (signal == SIGTERM) terminated_ms = ms;
        if (signal == SIGKILL) killed_ms = ms;
    }
    CHECK(terminated_ms == c.terminated_ms);
    CHECK(killed_ms == c.killed_ms);
    CHECK(schedule.lost() == c.lost);
}

TEST_CASE("the witness tells who has SIGTERM already", "[job]") {
    StopSchedule schedule(lease_from(0), Millis(20'000));
    schedule.witness_signalled(at(0));  // long before, so by chance
    term(schedule, at(3'000));
    CHECK(schedule.reached() == Reached::kNone);
    schedule.witness_signalled(at(3'010));
    CHECK(schedule.reached() == Reached::kSharedGroup);
    schedule.supervisor_signalled(at(3'020));
    CHECK(schedule.reached() == Reached::kAll);
}

}  // namespace
}  // namespace zabd::zabctl
