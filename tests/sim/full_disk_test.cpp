// The log on disks that are full now and then, of which some take new space for what is overwritten.
#include "storage/log/writer.hpp"
#include "tests/catch.hpp"
#include "tests/sim/disk.hpp"
#include "tests/sim/power_cut.hpp"
#include "tests/unit/storage/log_history.hpp"

#include <algorithm>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace zabd::sim {
namespace {

using namespace storage;

constexpr std::uint64_t kEndless = std::numeric_limits<std::uint64_t>::max();

/// A log that lives on through full disks, truncations, kills and power cuts.
class Life {
public:
    Life(Disk::Overwriting overwriting, std::uint64_t seed) : random_(seed) {
        disk.overwriting = overwriting;
        disk.coin = [this] { return random_.coin(); };
        reopen();
    }

    void add(std::size_t count) {
        const auto next = last();
        for (const auto& entry : entries(next.epoch(), next.counter() + 1, next.counter() + static_cast<Counter>(count),
                                         std::to_string(++salt_))) {
            history.push_back(entry);
            writer->add({entry.zxid, Bytes::copy_of(entry.txn)});
        }
    }

    /// Batches and segment jobs, as long as there are any and no time has to pass.
    void work() {
        for (;;) {
            if (const auto job = writer->next_segment_job(now)) {
                auto done = run_segment_job(disk, *job);
                REQUIRE(done);
                writer->finish_segment_job(std::move(*done), now);
            } else if (writer->has_batch()) {
                REQUIRE(writer->write_batch());
            } else {
                break;
            }
        }
        if (writer->empty()) before_cut_.clear();
    }

    void truncate(Zxid up_to) {
        before_cut_.push_back(history);
        history = storage::up_to(history, up_to);
        writer->truncate(up_to);
    }

    /// The checkpoint has come so far.
    void release(Zxid zxid) {
        covered_ = zxid;
        history = behind(history, zxid);
        writer->release_through(zxid);
    }

    /// Somewhere between the checkpoint and the end.
    Zxid any() {
        const auto n = random_.below(history.size() + 1);
        return n == 0 ? covered_ : history[n - 1].zxid;
    }

    void fill(std::uint64_t bytes_free) { disk.capacity = disk.used_bytes() + bytes_free; }

    void pass() { now += LogWriter::kRetrySpace; }

    void restart(bool power_cut) {
        const auto durable = writer->progress().zxid_durable;
        writer.reset();
        FaultCounts ignored;
        if (power_cut) cut_power(disk, random_, ignored);
        reopen();
        // Of what was not acknowledged something may be there, and a truncation that was under way may be done or not.
        before_cut_.push_back(history);
        const bool known = std::ranges::any_of(before_cut_, [&](const storage::History& one) {
            return seen_.size() <= one.size() && std::equal(seen_.begin(), seen_.end(), one.begin());
        });
        REQUIRE(known);
        const auto least = std::min(durable, last());
        history = seen_;
        REQUIRE(last() >= least);
        before_cut_.clear();
    }

    Disk disk;
    std::unique_ptr<LogWriter> writer;
    storage::History history;  // all that was added after the checkpoint, without what was cut
    Instant now{std::chrono::seconds(1000)};

private:
    [[nodiscard]] Zxid last() const { return history.empty() ? covered_ : history.back().zxid; }

    void reopen() {
        const LogOptions options{
            .directory = "/log", .segment_bytes = 32 << 10, .identity = 42, .retain_bytes = 0, .files = &disk};
        auto opened = open_segments(options, covered_);
        if (!opened.log) {
            // What was read could not be made durable. Once there is space the next start can.
            INFO(opened.error.where);
            REQUIRE(opened.error.code == ErrorKind::kNoSpace);
            REQUIRE(disk.overwriting != Disk::Overwriting::kInPlace);
            disk.capacity = kEndless;
            opened = open_segments(options, covered_);
        }
        INFO(opened.error.where);
        REQUIRE(opened.log);
        seen_ = std::move(opened.seen);
        writer = std::make_unique<LogWriter>(std::move(opened.log));
    }

    Random random_;
    int salt_ = 0;
    Zxid covered_;
    storage::History seen_;
    std::vector<storage::History> before_cut_;
};

}  // namespace

TEST_CASE("S-14: a write that finds no space waits, and goes to another file when there is some", "[disk]") {
    const auto overwriting = GENERATE(Disk::Overwriting::kAtWrite, Disk::Overwriting::kAtSync);
    Life life(overwriting, 1);
    life.add(20);
    life.work();
    const auto acknowledged = life.writer->progress();
    CHECK(acknowledged.zxid_durable == Zxid::of(0, 20));
    CHECK(acknowledged.free_bytes == kUnlimitedSpace);

    life.fill(0);
    life.add(5);
    for (int second = 0; second < 3; ++second) {
        life.work();
        CHECK(life.writer->progress().zxid_durable == Zxid::of(0, 20));
        CHECK(life.writer->progress().free_bytes == 0);
        life.pass();
    }
    SECTION("the process goes on") {}
    SECTION("the process starts again on the full disk") {
        life.restart(false);
        life.add(5);
        life.work();
    }
    life.disk.capacity = kEndless;
    life.pass();
    life.work();
    CHECK(life.writer->empty());
    CHECK(life.writer->progress().zxid_durable == life.history.back().zxid);
    CHECK(life.writer->progress().free_bytes == kUnlimitedSpace);
    const auto all = life.history;
    life.restart(true);
    CHECK(life.history == all);
}

TEST_CASE("S-14: where removing a file needs space, segments are removed later and their numbers get no gap",
          "[disk]") {
    const auto refused = GENERATE(DiskCall::kRemove, DiskCall::kSyncDirectory);
    const bool killed = GENERATE(false, true);
    Life life(Disk::Overwriting::kInPlace, 1);
    const auto write_batches = [&](int count) {
        for (int batch = 0; batch < count; ++batch) {
            life.add(1);
            life.work();
        }
    };
    write_batches(80);
    const auto files_before = life.disk.paths().size();
    life.disk.before_call = [&](DiskCall call, const Disk::Path&) {
        return call == refused ? std::optional(ErrorKind::kNoSpace) : std::nullopt;
    };
    life.release(Zxid::of(0, 78));
    for (int second = 0; second < 3; ++second) {
        write_batches(6);
        CHECK(life.writer->progress().free_bytes != kUnlimitedSpace);
        life.pass();
    }
    life.disk.before_call = nullptr;
    if (killed) life.restart(true);
    life.work();
    CHECK(life.writer->empty());
    CHECK(life.writer->progress().free_bytes == kUnlimitedSpace);
    CHECK((killed || life.disk.paths().size() < files_before));
    const auto all = life.history;
    life.restart(true);
    CHECK(life.history == all);
}

TEST_CASE("S-14: whatever comes with a full disk, what was acknowledged is kept and what was cut does not come back",
          "[disk]") {
    const auto overwriting =
        GENERATE(Disk::Overwriting::kInPlace, Disk::Overwriting::kAtWrite, Disk::Overwriting::kAtSync);
    for (std::uint64_t seed = 1; seed <= 300; ++seed) {
        CAPTURE(seed);
        Life life(overwriting, seed);
        Random random(seed);
        for (int step = 0; step < 60; ++step) {
            switch (random.below(9)) {
                case 0: life.fill(random.coin() ? 0 : random.below(50'000)); break;
                case 1: life.disk.capacity = kEndless; break;
                case 2: life.restart(random.coin()); break;
                case 3: life.truncate(life.any()); break;
                case 4:
                    if (life.writer->empty()) life.release(life.any());
                    break;
                default: life.add(1 + random.below(12)); break;
            }
            if (random.coin()) life.pass();
            if (random.below(4) != 0) life.work();
        }
        life.disk.capacity = kEndless;
        for (int second = 0; second < 5; ++second) {
            life.pass();
            life.work();
        }
        REQUIRE(life.writer->empty());
        REQUIRE(life.writer->progress().free_bytes == kUnlimitedSpace);
        const auto all = life.history;
        life.restart(true);
        REQUIRE(life.history == all);
    }
}

}  // namespace zabd::sim
