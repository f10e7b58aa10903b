#include "zab/disk_state.hpp"

#include "tests/catch.hpp"
#include "tests/unit/zab/bench.hpp"

namespace zabd::zab {
namespace {

TEST_CASE("the hard state stalls from its first pending save on, or from the last that has finished", "[zab][disk]") {
    Bench bench;
    bench.wait(Millis(1000));
    bench.hard_state.accept_epoch(2, {}, bench.replica.log_state(), bench.out);
    bench.wait(Millis(100));
    bench.hard_state.accept_epoch(3, {}, bench.replica.log_state(), bench.out);
    bench.wait(Millis(100));
    CHECK(bench.replica.stalled() == Millis(200));
    bench.replica.on(HardStateSaved{}, bench.out);
    bench.wait(Millis(50));
    CHECK(bench.replica.stalled() == Millis(50));
    bench.replica.on(HardStateSaved{}, bench.out);
    bench.wait(Millis(50));
    CHECK(bench.replica.stalled() == Millis(0));
}

TEST_CASE("a working log hides no stall of the hard state or the checkpoint", "[zab][disk]") {
    const Instant later(Millis(8000));
    DiskState disk;
    disk.on({}, CheckpointStep{1});
    disk.note_log_progress(later);
    CHECK(disk.stalled(later, {.log = true}) == Millis(8000) - DiskState::kCheckpointStepMax);
    disk.on(later, CheckpointStep{2});
    CHECK(disk.stalled(later, {.log = true}) == Millis(0));
    disk.note_saves_idle(later);
    disk.note_log_progress(later + Millis(900));
    CHECK(disk.stalled(later + Millis(900), {.log = true, .hard_state = true}) == Millis(900));
}

TEST_CASE("the log is being rewritten until the last rewrite is done", "[zab][disk]") {
    DiskState disk;
    disk.begin_rewrite();
    disk.begin_rewrite();
    disk.finish_rewrite(Instant(Millis(10)));
    CHECK(disk.rewriting());
    disk.finish_rewrite(Instant(Millis(20)));
    CHECK_FALSE(disk.rewriting());
}

}  // namespace
}  // namespace zabd::zab
