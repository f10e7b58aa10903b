#include "zab/disk_state.hpp"

#include "tests/catch.hpp"

namespace zabd::zab {
namespace {

TEST_CASE("members are on disk when their save is, whatever was asked for later", "[zab][disk]") {
    DiskState disk;
    disk.begin_save();
    disk.begin_save();
    disk.mark_members();
    disk.begin_save();
    disk.finish_save(Instant(Millis(10)));
    CHECK(disk.saving_members());
    disk.finish_save(Instant(Millis(20)));
    CHECK_FALSE(disk.saving_members());
    CHECK(disk.saving());
    CHECK(disk.progress_at() == Instant(Millis(20)));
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
