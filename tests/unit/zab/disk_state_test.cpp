#include "zab/disk_state.hpp"

#include "tests/catch.hpp"

namespace zabd::zab {
namespace {

TEST_CASE("members are on disk when their save is, whatever was asked for later", "[zab][disk]") {
    DiskState disk;
    disk.begin_save({});
    disk.begin_save({});
    disk.mark_members();
    disk.begin_save({});
    disk.finish_save(Instant(Millis(10)));
    CHECK(disk.saving_members());
    disk.finish_save(Instant(Millis(20)));
    CHECK_FALSE(disk.saving_members());
    CHECK(disk.saving());
    CHECK(disk.stalled(Instant(Millis(25)), false) == Millis(5));
}

TEST_CASE("a working log hides no stall of the hard state or the checkpoint", "[zab][disk]") {
    const Instant later(Millis(8000));
    DiskState disk;
    disk.on({}, CheckpointStep{1});
    disk.note_log_progress(later);
    CHECK(disk.stalled(later, true) == Millis(8000) - DiskState::kCheckpointStepMax);
    disk.on(later, CheckpointStep{2});
    CHECK(disk.stalled(later, true) == Millis(0));
    disk.begin_save(later);
    disk.note_log_progress(later + Millis(900));
    CHECK(disk.stalled(later + Millis(900), true) == Millis(900));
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
