#include "storage/checkpoint/checkpoint.hpp"

#include "base/assert.hpp"
#include "base/time.hpp"
#include "storage/checkpoint/lmdb_store.hpp"
#include "storage/checkpoint/rewriter.hpp"
#include "storage/checkpoint/spare_directory.hpp"
#include "storage/disk/file.hpp"

#include <pthread.h>

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <deque>
#include <functional>
#include <future>
#include <iterator>
#include <mutex>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

namespace zabd::storage {

namespace {

using std::chrono::steady_clock;

/// The thread merges queued images after this many bytes or this much time: seldom enough not to disturb the core.
constexpr std::uint64_t kMergeBytes = 1 << 20;
constexpr Millis kMergeInterval{250};
constexpr double kPausePerWork = 4;  // pause per working time of a batch, while no images wait for the next one

class ThreadedCheckpoint final : public Checkpoint {
public:
    using Ready = std::function<void(std::unique_ptr<SnapshotSource>)>;

    ThreadedCheckpoint(const CheckpointOptions& options, std::unique_ptr<LmdbStore> store, Zxid zxid)
        : directory_(options.directory),
          store_(std::move(store)),
          rewriter_(options.rewrite, *store_, options.stable),
          writer_(options.triggers, rewriter_, zxid) {
        store_->set_watch(options.watch);
        store_->set_pause([this](double share_written) { pause_between_slices(share_written); });
        update_stats();
    }
    ~ThreadedCheckpoint() override { stop(); }
    ThreadedCheckpoint(const ThreadedCheckpoint&) = delete;
    ThreadedCheckpoint& operator=(const ThreadedCheckpoint&) = delete;

    void start(std::function<void(const CheckpointProgress&)> on_progress) override {
        ZABD_ASSERT(!thread_.joinable());
        await_merge();
        on_progress_ = std::move(on_progress);
        progress_reported_ = {.zxid_durable = writer_.progress().zxid_durable};  // a replay may have left it behind
        thread_ = std::thread([this] { run(); });
    }

    bool put(StateImages images) override {
        if (!thread_.joinable()) {
            await_merge();
            merge_ = std::async(std::launch::async, [this, images = std::move(images)]() mutable {
                writer_.add(std::move(images), instant_of(steady_clock::now()));
            });
            return true;
        }
        const std::lock_guard lock(mutex_);
        ZABD_ASSERT(!stopping_);
        queued_bytes_ += memory_bytes(images);
        queue_.push_back(std::move(images));
        if (std::exchange(asleep_, false) || queued_bytes_ >= kMergeBytes) wake_.notify_one();
        // During a long call the thread merges nothing, so queued images count too.
        over_limit_ = over_limit_ || queued_bytes_ + stats_.pending_bytes > levels_.behind;
        return !over_limit_;
    }

    void adopt(PendingImages images) override {
        ZABD_ASSERT(!thread_.joinable() && !merge_.valid() && !writer_.due());
        writer_.exchange(std::move(images), instant_of(steady_clock::now()));
    }

    void open_snapshot(Ready ready) override {
        {
            const std::lock_guard lock(mutex_);
            ZABD_ASSERT(thread_.joinable() && !stopping_);
            snapshots_requested_.push_back(std::move(ready));
            asleep_ = false;
        }
        wake_.notify_one();
    }

    void request_flush() override {
        {
            const std::lock_guard lock(mutex_);
            flush_requested_ = true;
            asleep_ = false;
        }
        wake_.notify_one();
    }

    void hold() override { set_hold(CheckpointHold::kRequested); }
    void release() override { set_hold(CheckpointHold::kNone); }

    void set_spare_memory(std::uint64_t bytes) override {
        const std::lock_guard lock(mutex_);
        spare_bytes_ = bytes;
    }

    void note_log(const LogGrowth& log) override {
        {
            const std::lock_guard lock(mutex_);
            if (std::exchange(log_, log) == log) return;
            log_changed_ = true;
            asleep_ = false;
        }
        wake_.notify_one();
    }

    void stop() override {
        if (!thread_.joinable()) return;
        {
            const std::lock_guard lock(mutex_);
            stopping_ = true;
        }
        wake_.notify_one();
        thread_.join();
    }

    [[nodiscard]] PendingImages take_unwritten() override {
        ZABD_ASSERT(!thread_.joinable());
        await_merge();
        return writer_.exchange(PendingImages(writer_.progress().zxid_durable), {});
    }

    [[nodiscard]] CheckpointStats stats() const override {
        const std::lock_guard lock(mutex_);
        auto stats = stats_;
        stats.pending_bytes += queued_bytes_;
        stats.pressure_percent = pressure_percent(stats.pending_bytes, levels_.pressure);
        return stats;
    }

private:
    void await_merge() {
        if (merge_.valid()) merge_.get();
    }

    void run() {
        ::pthread_setname_np(::pthread_self(), "zabd-checkpoint");
        while (wait_for_work()) {
            const auto due = writer_.due();
            const bool flush_due = std::exchange(flush_due_, false);
            if (flush_due || !writer_.can_postpone()) advance_hold(CheckpointHold::kHeld, CheckpointHold::kNone);
            if (hold_ == CheckpointHold::kHeld) {
                open_snapshots();
                continue;
            }
            if (due && (flush_due || hold_ == CheckpointHold::kRequested || *due <= instant_of(steady_clock::now())))
                write();
            open_snapshots();
            if (!snapshots_waiting_.empty() && writer_.due()) {
                write();  // a requested snapshot needs a first batch
                open_snapshots();
            }
            advance_hold(CheckpointHold::kRequested, CheckpointHold::kHeld);
            if (rewrite_at_ && *rewrite_at_ <= steady_clock::now() && !has_waiters()) step_rewriter();
        }
        for (bool more = hold_ != CheckpointHold::kHeld; more;) {
            write();
            more = writer_.due() && !writer_.progress().out_of_space;
        }
        std::ranges::move(std::exchange(snapshots_requested_, {}), std::back_inserter(snapshots_waiting_));
        for (const auto& ready : snapshots_waiting_) ready(nullptr);
    }

    void set_hold(CheckpointHold hold) {
        {
            const std::lock_guard lock(mutex_);
            stats_.hold = hold;
            asleep_ = false;
        }
        wake_.notify_one();
    }

    /// Compare and swap: does nothing unless the hold is `from`, and the caller has not changed it since the thread
    /// read it.
    void advance_hold(CheckpointHold from, CheckpointHold to) {
        const std::lock_guard lock(mutex_);
        if (hold_ == from && stats_.hold == from) hold_ = stats_.hold = to;
    }

    /// Opens the requested snapshots, between two batches. Requests before the first batch wait for it, but not for
    /// disk space.
    void open_snapshots() {
        while (!snapshots_waiting_.empty()) {
            auto source = writer_.corruption().empty() ? store_->open_snapshot(instant_of(steady_clock::now()))
                                                       : failure(ErrorKind::kCorrupt, writer_.corruption());
            if (source && !*source && !writer_.progress().out_of_space) return;
            const auto ready = std::move(snapshots_waiting_.front());
            snapshots_waiting_.pop_front();
            ready(source ? std::move(*source) : nullptr);
        }
    }

    /// Waits for work, and passes queued images to the writer. False: the checkpoint stops.
    bool wait_for_work() {
        std::unique_lock lock(mutex_);
        stats_.step = 0;
        const auto due = writer_.due();
        if (!due && queue_.empty() && snapshots_requested_.empty() && stats_.hold == CheckpointHold::kNone &&
            !log_changed_) {
            asleep_ = true;
            const auto woken = [this] { return !asleep_ || stopping_; };
            if (rewrite_at_) {
                wake_.wait_until(lock, *rewrite_at_, woken);
            } else {
                wake_.wait(lock, woken);
            }
        }
        const auto enough = [this] {
            return queued_bytes_ >= kMergeBytes || stopping_ || !snapshots_requested_.empty() ||
                   stats_.hold == CheckpointHold::kRequested;
        };
        const auto now = steady_clock::now();
        const auto until = now + (due ? std::min(kMergeInterval, *due - instant_of(now)) : kMergeInterval);
        const bool held = stats_.hold == CheckpointHold::kHeld;
        wake_.wait_until(lock, held ? now + kMergeInterval : std::min(until, rewrite_at_.value_or(until)), enough);
        return move_queue_to_writer(lock);
    }

    /// Releases the lock. False: the checkpoint stops.
    bool move_queue_to_writer(std::unique_lock<std::mutex>& lock) {
        stats_.step = ++steps_;
        auto queued = std::exchange(queue_, {});
        stats_.pending_bytes += std::exchange(queued_bytes_, 0);
        const auto spare_bytes = spare_bytes_;
        std::ranges::move(std::exchange(snapshots_requested_, {}), std::back_inserter(snapshots_waiting_));
        flush_due_ |= std::exchange(flush_requested_, false);
        hold_ = stats_.hold;
        if (std::exchange(log_changed_, false)) {
            rewriter_.note_log(*log_);
            if (!rewrite_at_) rewrite_at_ = steady_clock::now();
        }
        const bool continuing = !stopping_;
        const bool was_over_limit = std::exchange(over_limit_, false);
        lock.unlock();
        writer_.resize({.stored_bytes = store_->sizes().dense_bytes, .spare_bytes = spare_bytes});
        for (auto& images : queued) writer_.add(std::move(images), instant_of(steady_clock::now()));
        update_stats();
        if (was_over_limit) on_progress_(progress_reported_ = writer_.progress());
        report_progress();
        return continuing;
    }

    void write() {
        slice_began_ = steady_clock::now();
        worked_ = {};
        store_->end_idle_snapshots(instant_of(steady_clock::now()));
        const auto before = writer_.progress().zxid_durable;
        if (const auto written = writer_.write(instant_of(steady_clock::now())); !written)
            stop_after_disk_error("checkpoint", written.error());
        update_stats();
        report_progress();
        if (writer_.progress().zxid_durable != before) count_batch();
        rewrite_at_ = steady_clock::now();
    }

    /// True if a stop, flush, snapshot or hold is waiting for the thread.
    [[nodiscard]] bool has_waiters() const {
        const std::lock_guard lock(mutex_);
        return stopping_ || flush_requested_ || flush_due_ || !snapshots_requested_.empty() ||
               stats_.hold != CheckpointHold::kNone;
    }

    void step_rewriter() {
        const auto began = steady_clock::now();
        const auto next = store_->check_files() ? rewriter_.step(instant_of(began)) : Rewriter::Next::kAfterBatch;
        if (!next && !store_->check_files()) return;
        if (!next) stop_after_disk_error("checkpoint", next.error());
        const auto now = steady_clock::now();
        switch (*next) {
            case Rewriter::Next::kAfterPause: rewrite_at_ = now + pause_after(now - began); break;
            case Rewriter::Next::kInASecond: rewrite_at_ = now + std::chrono::seconds(1); break;
            case Rewriter::Next::kAfterBatch: rewrite_at_.reset(); break;
        }
        update_stats();
    }

    void count_batch() {
        const auto took = std::chrono::duration_cast<Millis>(worked_ + (steady_clock::now() - slice_began_));
        // Only a figure. If the files were overwritten, the next batch finds that too.
        const auto reader_lag = store_->oldest_reader_lag().value_or(std::nullopt);
        std::error_code unknown;
        const auto space = std::filesystem::space(directory_, unknown);
        const bool low_on_space = !unknown && space.available < store_->growth_bytes();
        const std::lock_guard lock(mutex_);
        stats_.write_ms.add(static_cast<std::uint64_t>(took.count()));
        stats_.reader_lag = reader_lag.value_or(0);
        stats_.low_on_space = low_on_space;
    }

    /// The more images wait for the next batch, the shorter the pause.
    [[nodiscard]] steady_clock::duration pause_after(steady_clock::duration slice) const {
        const auto urgency = writer_.urgency();
        if (urgency >= 1) return {};
        return std::chrono::duration_cast<steady_clock::duration>(slice * (kPausePerWork * (1 - urgency)));
    }

    /// Pauses between slices of a batch, unless somebody waits for a snapshot or a hold, or writers are slowed.
    void pause_between_slices(double share_written) {
        writer_.note_written(share_written);
        const auto slice = steady_clock::now() - slice_began_;
        worked_ += slice;
        std::unique_lock lock(mutex_);
        stats_.step = 0;
        if (const auto pause = pause_after(slice); pause.count() > 0 && snapshots_waiting_.empty())
            wake_.wait_for(lock, pause, [this] {
                return stopping_ || !snapshots_requested_.empty() || stats_.hold != CheckpointHold::kNone ||
                       queued_bytes_ + writer_.bytes() > levels_.pressure.usual;
            });
        move_queue_to_writer(lock);
        slice_began_ = steady_clock::now();
    }

    void report_progress() {
        const auto progress = writer_.progress();
        if (progress != std::exchange(progress_reported_, progress)) on_progress_(progress);
    }

    void update_stats() {
        const auto size_bytes = store_->size_bytes();
        const std::lock_guard lock(mutex_);
        stats_.size_bytes = size_bytes;
        stats_.pending_bytes = writer_.bytes();
        levels_ = writer_.levels();
        stats_.corruption = writer_.corruption();
        stats_.rewrites = rewriter_.stats();
        stats_.stable = rewriter_.stable_stats();
    }

    // Used by the checkpoint's thread; by the core's thread before start().
    const std::filesystem::path directory_;
    std::unique_ptr<LmdbStore> store_;
    Rewriter rewriter_;
    CheckpointWriter writer_;
    std::function<void(const CheckpointProgress&)> on_progress_;
    CheckpointProgress progress_reported_;
    std::deque<Ready> snapshots_waiting_;
    std::uint64_t steps_ = 0;
    bool flush_due_ = false;
    CheckpointHold hold_ = CheckpointHold::kNone;  // stats_.hold, when the thread last took the queue
    steady_clock::time_point slice_began_;
    steady_clock::duration worked_{};  // working time of earlier slices of this batch
    std::optional<steady_clock::time_point> rewrite_at_ = steady_clock::now();  // of the rewriter's next step

    mutable std::mutex mutex_;  // guards all members below. The core takes it, so no file is accessed under it
    std::condition_variable wake_;
    std::vector<StateImages> queue_;
    std::uint64_t queued_bytes_ = 0;
    std::vector<Ready> snapshots_requested_;  // not yet seen by the thread
    bool over_limit_ = false;                 // put() returned false; on_progress must follow
    bool flush_requested_ = false;
    bool asleep_ = false;
    bool stopping_ = false;
    std::uint64_t spare_bytes_ = 0;
    std::optional<LogGrowth> log_;
    bool log_changed_ = false;  // since the thread saw it
    CheckpointLevels levels_;
    CheckpointStats stats_;

    std::future<void> merge_;  // of a put() before start(). It owns writer_, while the caller replays on
    std::thread thread_;
};

}  // namespace

Result<std::unique_ptr<CheckpointStore>> Checkpoint::open_store(const CheckpointOptions& options,
                                                                const CheckpointVisitor& visitor,
                                                                CheckpointSummary& summary) {
    remove_spare_if_space_is_short(options.directory, options.rewrite.reserve_bytes);
    return LmdbStore::open({.directory = options.directory, .identity = options.identity}, visitor, summary);
}

std::unique_ptr<Checkpoint> Checkpoint::with_store(const CheckpointOptions& options,
                                                   std::unique_ptr<CheckpointStore> store, Zxid zxid) {
    std::unique_ptr<LmdbStore> lmdb(dynamic_cast<LmdbStore*>(store.release()));
    ZABD_ASSERT(lmdb != nullptr);
    return std::make_unique<ThreadedCheckpoint>(options, std::move(lmdb), zxid);
}

}  // namespace zabd::storage
