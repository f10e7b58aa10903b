#include "storage/log/tailer.hpp"

#include "tests/catch.hpp"
#include "tests/unit/storage/log_history.hpp"

using namespace zabd;
using namespace zabd::storage;
using Catch::Matchers::ContainsSubstring;

namespace {

/// A log with several segments, and a tailer that begins after `checkpoint`.
struct TailedLog {
    explicit TailedLog(Zxid zxid) : checkpoint(zxid) {}

    void write(const History& history) { fill(*log, files, history); }

    bool catch_up() {
        for (;;) {
            const auto more = tailer.read_segment(
                [&](const LogRecord& record) { seen.push_back({record.zxid, std::string(record.txn.view())}); });
            if (!more || !*more) return more.has_value();
        }
    }

    OpenedLog reopen() {
        auto preloaded = options;
        preloaded.preloaded = &tailer.prefix();
        return open_segments(preloaded, checkpoint);
    }

    Zxid checkpoint;
    MemoryFileSystem files;
    LogOptions options{
        .directory = "/log", .segment_bytes = 16 << 10, .identity = 42, .retain_bytes = 0, .files = &files};
    std::unique_ptr<LogSegments> log = open_segments(options).log;
    LogTailer tailer{options, checkpoint};
    History seen;
};

}  // namespace

TEST_CASE("a tailer and the opening after it give what a full opening gives", "[storage][log][preload]") {
    const auto all = entries(1, 1, 60) + entries(3, 1, 80);
    const auto checkpointed = GENERATE(0u, 30u, 41u, 59u);
    for (auto tailed = checkpointed; tailed < all.size(); tailed += 3) {
        CAPTURE(checkpointed, tailed);
        TailedLog live(all[checkpointed].zxid);
        live.write(up_to(all, live.checkpoint));
        REQUIRE(live.catch_up());
        live.write(behind(up_to(all, all[tailed].zxid), live.checkpoint));
        REQUIRE(live.catch_up());
        (void)live.log->release_through(live.checkpoint);  // recycles segments that the tailer has read
        live.write(behind(all, all[tailed].zxid));

        const auto opened = live.reopen(), full = open_segments(live.options, live.checkpoint);
        INFO(opened.error.where);
        REQUIRE(opened.log);
        CHECK(opened.seen == behind(all, all[tailed].zxid));
        CHECK(live.seen + opened.seen == full.seen);
        CHECK(opened.scan.zxid_begin == full.scan.zxid_begin);
        CHECK(opened.scan.epoch_ends == full.scan.epoch_ends);
        CHECK(opened.log->size_bytes() == full.log->size_bytes());
        CHECK(history_of(*opened.log->read(live.checkpoint, 1 << 20)) == full.seen);
    }
}

TEST_CASE("a preload is refused exactly if some of its records were truncated", "[storage][log][preload]") {
    const auto same_zxids = GENERATE(false, true);
    for (Counter cut = 10; cut < 70; ++cut) {
        CAPTURE(cut, same_zxids);
        TailedLog live(Zxid::of(1, 10));
        live.write(entries(1, 1, 60));
        REQUIRE(live.catch_up());
        live.write(entries(1, 61, 70));
        REQUIRE(truncate(*live.log, live.files, Zxid::of(1, cut)));
        const auto others = same_zxids ? entries(1, cut + 1, 80, "other") : entries(2, 1, 5);
        live.write(others);

        const auto opened = live.reopen();
        CHECK(opened.seen == (cut < 60 ? History{} : entries(1, 61, cut) + others));
        if (cut < 60) CHECK_THAT(opened.error.where, ContainsSubstring("has changed since the preload"));
        CHECK_FALSE(live.catch_up());  // it meets the truncated records first
    }
}

TEST_CASE("a tailer passes over a truncation before the checkpoint", "[storage][log][preload]") {
    TailedLog live(Zxid::of(2, 3));
    live.write(entries(1, 1, 60));
    REQUIRE(truncate(*live.log, live.files, Zxid::of(1, 30)));
    live.write(entries(2, 1, 60));
    REQUIRE(live.catch_up());
    CHECK(live.seen == entries(2, 4, 60));
    CHECK(live.reopen().scan.epoch_ends == std::vector{Zxid::of(1, 30)});
}

TEST_CASE("a tailer does not pass over a removed segment", "[storage][log][preload]") {
    TailedLog live(Zxid::of(1, 1));
    live.write(entries(1, 1, 100));
    REQUIRE(live.files.remove("/log/" + segment_name(GENERATE(1u, 2u))));
    (void)live.catch_up();
    CHECK(live.seen == entries(1, 2, static_cast<Counter>(live.seen.size() + 1)));
    CHECK_FALSE(live.reopen().log);
}

TEST_CASE("an opening does not read closed segments of a preload again", "[storage][log][preload]") {
    TailedLog live(Zxid::of(1, 1));
    live.write(entries(1, 1, 100));
    REQUIRE(live.catch_up());
    REQUIRE((*live.files.open("/log/" + segment_name(2)))->write_at(kBlockBytes + kBatchHeaderBytes, "unread"));
    CHECK(live.reopen().log);
    CHECK_FALSE(open_segments(live.options).log);
}
