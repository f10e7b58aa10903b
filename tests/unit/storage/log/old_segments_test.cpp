#include "storage/log/old_segments.hpp"

#include "storage/log/tailer.hpp"
#include "tests/catch.hpp"
#include "tests/unit/storage/log_history.hpp"

using namespace zabd;
using namespace zabd::storage;

namespace {

/// Three epochs in many segments. The first epoch has lost its end.
struct LongLog {
    LongLog() {
        const auto log = open_segments(options).log;
        fill(*log, files, entries(1, 1, 200));
        REQUIRE(truncate(*log, files, Zxid::of(1, 130)));
        fill(*log, files, behind(all, Zxid::of(1, 130)));
    }
    [[nodiscard]] ClosedSegments old(Zxid checkpointed) {
        return old_segments(options, files.list("/log").value(), checkpointed);
    }
    [[nodiscard]] std::unique_ptr<File> file(std::uint64_t number) {
        return files.open(options.directory / segment_name(number)).value();
    }

    const History all = entries(1, 1, 130) + entries(2, 1, 100) + entries(4, 1, 150);
    MemoryFileSystem files;
    LogOptions options{
        .directory = "/log", .segment_bytes = 16 << 10, .identity = 42, .checked_bytes = 32 << 10, .files = &files};
};

}  // namespace

TEST_CASE("a start that skips old segments finds the same log", "[storage][log]") {
    LongLog log;
    auto thorough = log.options;
    thorough.checked_bytes = UINT64_MAX;
    const bool preloads = GENERATE(false, true);
    for (std::size_t n = 0; n < log.all.size(); n += 7) {
        const auto checkpointed = log.all[n].zxid;
        CAPTURE(n, preloads);
        LogTailer tailer(log.options, checkpointed);
        History tailed;
        const auto note = [&](const LogRecord& record) { tailed = tailed + history_of({record}); };
        const bool preloaded = preloads && checkpointed.epoch() > 1;  // a tailer does not pass a truncation
        for (bool more = preloaded; more;) more = tailer.read_segment(note).value();
        auto options = log.options;
        options.preloaded = preloaded ? &tailer.prefix() : nullptr;

        const auto quick = open_segments(options, checkpointed), full = open_segments(thorough, checkpointed);
        INFO(quick.error.where);
        REQUIRE(quick.log);
        CHECK(tailed + quick.seen == behind(log.all, checkpointed));
        CHECK(quick.scan.zxid_begin == full.scan.zxid_begin);
        CHECK(quick.scan.epoch_ends == full.scan.epoch_ends);
        CHECK(quick.log->size_bytes() == full.log->size_bytes());
        for (const auto& from : {log.all[n / 3], log.all[n / 2]})
            CHECK(history_of(*quick.log->read(from.zxid, 1 << 20)) == behind(log.all, from.zxid));
    }
}

TEST_CASE("a start reads only the head of an old segment", "[storage][log]") {
    LongLog log;
    const auto last = log.all.back().zxid;
    const auto old = log.old(last);
    REQUIRE(old.size() > 10);
    const auto& [number, segment] = *old.rbegin();
    const auto damage = [&](std::uint64_t which) {
        REQUIRE(log.file(which)->write_at(kBlockBytes + kBatchHeaderBytes, "damage"));
    };

    SECTION("corruption in it is left to the read that meets it") {
        damage(number);
        const auto opened = open_segments(log.options, last);
        REQUIRE(opened.log);
        CHECK(opened.log->read(segment.scan.begin->zxid, 1).error().code == ErrorKind::kCorrupt);
    }
    SECTION("the newest segments that the checkpoint covers are checked") {
        damage(number + 1);
        CHECK(open_segments(log.options, last).error.code == ErrorKind::kCorrupt);
    }
    SECTION("so is one that the checkpoint does not cover") {
        damage(number);
        CHECK(open_segments(log.options, segment.scan.begin->zxid).error.code == ErrorKind::kCorrupt);
    }
    SECTION("and one with a damaged header") {
        REQUIRE(log.file(number)->write_at(9, "damage"));
        CHECK(open_segments(log.options, last).error.code == ErrorKind::kCorrupt);
    }
}
