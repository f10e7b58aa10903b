#include "storage/log/log.hpp"

#include "base/assert.hpp"
#include "base/ids.hpp"
#include "base/recent_max.hpp"
#include "base/time.hpp"
#include "storage/disk/file.hpp"
#include "storage/log/segments.hpp"
#include "storage/log/sync_pacer.hpp"
#include "storage/log/writer.hpp"

#include <pthread.h>

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <future>
#include <iterator>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <thread>
#include <utility>
#include <variant>
#include <vector>

namespace zabd::storage {

namespace {

using std::chrono::microseconds;
using std::chrono::steady_clock;

template <class T>
T or_fatal(Result<T> result) {
    if (!result) stop_after_disk_error("log", result.error());
    if constexpr (!std::is_void_v<T>) return std::move(*result);
}

std::uint64_t microseconds_since(steady_clock::time_point start) {
    const auto took = std::chrono::duration_cast<microseconds>(steady_clock::now() - start);
    return static_cast<std::uint64_t>(std::max(took, microseconds{1}).count());
}

/// The thread that reads the log for lagging learners: one read after another, while the writer continues.
///
/// Order     A read waits until all truncations that were requested before it are done.
/// Threads   submit() and stop() from one thread; on_truncated() and failures() from any. The first read starts the
///           reading thread, which calls the callbacks.
/// Errors    A failed read is answered with no records, and counted.
class LogReadThread {
public:
    /// `segments` must live until stop() has returned.
    explicit LogReadThread(const LogSegments& segments) : segments_(segments) {}
    ~LogReadThread() { stop(); }
    LogReadThread(const LogReadThread&) = delete;
    LogReadThread& operator=(const LogReadThread&) = delete;

    struct Read {
        Zxid after;
        std::size_t bytes_max = 0;
        std::uint64_t truncations_before = 0;
        std::function<void(Log::Records)> done;
    };
    void submit(Read read);
    /// `truncations` is how many have been executed since the start.
    void on_truncated(std::uint64_t truncations);
    /// Ends the thread. Reads that have not begun are not answered.
    void stop();

    struct Failures {
        std::uint64_t count = 0;
        std::uint64_t corrupt = 0;
        std::string last;
    };
    [[nodiscard]] Failures failures() const;

private:
    void run();
    [[nodiscard]] bool due() const { return !queue_.empty() && queue_.front().truncations_before <= truncations_; }

    const LogSegments& segments_;

    mutable std::mutex mutex_;  // guards all members below
    std::condition_variable wake_;
    std::deque<Read> queue_;
    std::uint64_t truncations_ = 0;
    bool stopping_ = false;
    Failures failures_;

    std::thread thread_;
};

void LogReadThread::submit(Read read) {
    {
        const std::lock_guard lock(mutex_);
        queue_.push_back(std::move(read));
    }
    wake_.notify_one();
    if (!thread_.joinable()) thread_ = std::thread([this] { run(); });
}

void LogReadThread::on_truncated(std::uint64_t truncations) {
    {
        const std::lock_guard lock(mutex_);
        ZABD_ASSERT(truncations >= truncations_);
        truncations_ = truncations;
    }
    wake_.notify_one();
}

void LogReadThread::stop() {
    if (!thread_.joinable()) return;
    {
        const std::lock_guard lock(mutex_);
        stopping_ = true;
    }
    wake_.notify_one();
    thread_.join();
}

LogReadThread::Failures LogReadThread::failures() const {
    const std::lock_guard lock(mutex_);
    return failures_;
}

void LogReadThread::run() {
    ::pthread_setname_np(::pthread_self(), "zabd-log-read");
    std::unique_lock lock(mutex_);
    for (;;) {
        wake_.wait(lock, [this] { return stopping_ || due(); });
        if (stopping_) return;
        const auto read = std::move(queue_.front());
        queue_.pop_front();
        lock.unlock();
        auto records = segments_.read(read.after, read.bytes_max);
        if (!records) {
            const std::lock_guard relock(mutex_);
            ++failures_.count;
            if (is_damage(records.error())) ++failures_.corrupt;
            failures_.last = records.error().where;
        }
        read.done(records ? std::move(*records) : Log::Records());
        lock.lock();
    }
}

struct Truncation {
    Zxid up_to;
};
using Task = std::variant<LogRecord, Truncation>;

class ThreadedLog final : public Log {
public:
    ThreadedLog(std::unique_ptr<LogSegments> segments, const LogOptions& options)
        : writer_(std::move(segments)),
          files_(options.files ? *options.files : real_file_system()),
          pacing_(options.pacing),
          reader_(writer_.segments()),
          zxid_appended_(writer_.segments().zxid_last()) {
        count_sizes();
        const auto usual_bytes = options.retain_bytes + 2 * options.segment_bytes;  // with the current and the next one
        stats_.grown_bytes = stats_.size_bytes - std::min(stats_.size_bytes, usual_bytes);
    }
    ~ThreadedLog() override { stop(); }
    ThreadedLog(const ThreadedLog&) = delete;
    ThreadedLog& operator=(const ThreadedLog&) = delete;

    [[nodiscard]] LogProgress progress() const override {
        ZABD_ASSERT(!thread_.joinable());
        return writer_.progress();
    }

    void start(std::function<void(const LogProgress&)> on_progress) override {
        ZABD_ASSERT(!thread_.joinable());
        on_progress_ = std::move(on_progress);
        progress_reported_ = writer_.progress();
        thread_ = std::thread([this] { run(); });
    }

    void append(Zxid zxid, Bytes txn) override {
        ZABD_ASSERT(follows(zxid_appended_, zxid));
        zxid_appended_ = zxid;
        collected_.emplace_back(LogRecord{zxid, std::move(txn)});
    }

    void truncate(Zxid up_to) override {
        ZABD_ASSERT(up_to <= zxid_appended_);
        zxid_appended_ = up_to;
        ++truncations_requested_;
        collected_.emplace_back(Truncation{up_to});
        flush();
    }

    void read(Zxid after, std::size_t bytes_max, std::function<void(Records)> done) override {
        ZABD_ASSERT(thread_.joinable());
        reader_.submit({.after = after,
                        .bytes_max = bytes_max,
                        .truncations_before = truncations_requested_,
                        .done = std::move(done)});
    }

    void flush() override {
        if (collected_.empty()) return;
        signal_writer([&] {
            ZABD_ASSERT(!stopping_);
            queue_.insert(queue_.end(), std::make_move_iterator(collected_.begin()),
                          std::make_move_iterator(collected_.end()));
            return true;
        });
        collected_.clear();
    }

    void discard_through(Zxid zxid) override {
        signal_writer([&] {
            released_ = zxid;
            return true;
        });
    }

    void set_reach(LogReach reach) override {
        signal_writer([&] {
            reach_ = reach;
            return true;
        });
    }

    void request_next_segment() override {
        signal_writer([&] { return next_requested_ = true; });
    }

    void stop() override {
        if (!thread_.joinable()) return;
        reader_.stop();
        flush();
        signal_writer([&] { return stopping_ = true; });
        thread_.join();
    }

    [[nodiscard]] Stats stats() const override {
        const auto failures = reader_.failures();
        const std::lock_guard lock(mutex_);
        auto stats = stats_;
        stats.reads_failed = failures.count;
        stats.reads_corrupt = failures.corrupt;
        stats.read_error = failures.last;
        if (sync_began_) stats.sync_us_now = microseconds_since(*sync_began_);
        stats.sync_us_max_recent = sync_us_max_recent_.at(steady_clock::now());
        return stats;
    }

private:
    /// Calls `change` under the lock, and wakes the writer thread if it returns true.
    template <class Change>
    void signal_writer(const Change& change) {
        std::unique_lock lock(mutex_);
        if (!change() || !std::exchange(thread_waits_, false)) return;
        lock.unlock();  // else the thread would wake only to wait for it
        wake_.notify_one();
    }

    void run() {
        ::pthread_setname_np(::pthread_self(), "zabd-log");
        while (wait_for_work()) {
            maintain_segments();
            if (!writer_.has_batch()) continue;
            write();
            maintain_segments();  // the remaining records may need the next segment
        }
        while (writer_.has_batch() || (!writer_.empty() && (segment_job_.valid() || !writer_.retry_at()))) {
            maintain_segments();
            writer_.has_batch() ? write() : finish_segment_job();
        }
        finish_segment_job();
        or_fatal(writer_.write_end());  // tells the next start that the last batch was durable
        or_fatal(run_segment_job(files_, writer_.last_segment_job()));
    }

    /// Waits for work, and passes what the core has handed over to writer_. False: the log stops.
    bool wait_for_work() {
        std::unique_lock lock(mutex_);
        if (!writer_.has_batch()) sleep_until_woken(lock);
        move_queue_to_writer();
        if (const auto reach = std::exchange(reach_, std::nullopt)) writer_.set_reach(*reach);
        if (const auto zxid = std::exchange(released_, std::nullopt)) writer_.release_through(*zxid);
        if (std::exchange(next_requested_, false)) writer_.request_next_segment();
        return !stopping_;
    }

    void move_queue_to_writer() {
        for (auto& task : queue_) {
            if (auto* record = std::get_if<LogRecord>(&task)) writer_.add(std::move(*record));
            if (const auto* truncation = std::get_if<Truncation>(&task)) writer_.truncate(truncation->up_to);
        }
        queue_.clear();
    }

    void sleep_until_woken(std::unique_lock<std::mutex>& lock) {
        thread_waits_ = queue_.empty() && !released_ && !reach_ && !next_requested_ && !stopping_ && !segment_job_done_;
        const auto woken = [this] { return !thread_waits_; };
        if (const auto retry_at = writer_.retry_at(); retry_at && !segment_job_.valid()) {
            wake_.wait_for(lock, *retry_at - instant_of(steady_clock::now()), woken);
        } else {
            wake_.wait(lock, woken);
        }
        thread_waits_ = false;
    }

    void write() {
        const auto began = steady_clock::now();
        const auto batch = writer_.next_batch();
        {
            const std::lock_guard lock(mutex_);
            count_start(batch, began);
        }
        or_fatal(writer_.write_batch());
        {
            const std::lock_guard lock(mutex_);
            count_end();
        }
        report_progress();
        if (!pacing_) return;
        const auto now = steady_clock::now();
        std::this_thread::sleep_for(pacer_.pause_after({.ended = now.time_since_epoch(),
                                                        .took = now - began,
                                                        .records = batch.size(),
                                                        .large = writer_.segments().batches_are_large()}));
    }

    // Call count_sizes(), count_start() and count_end() under the lock.
    void count_sizes() {
        stats_.size_bytes = writer_.segments().size_bytes();
        stats_.reach_bytes = writer_.segments().reach_bytes();
    }

    void count_start(std::span<const LogRecord> batch, steady_clock::time_point start) {
        stats_.records += batch.size();
        stats_.sync_records.add(batch.size());
        std::uint64_t bytes = 0;
        for (const auto& record : batch) bytes += record.txn.size();
        stats_.bytes += bytes;
        stats_.grown_bytes += to_block_end(kBatchHeaderBytes + batch.size() * kRecordHeaderBytes + bytes);
        sync_began_ = start;
    }

    void count_end() {
        const auto took_us = microseconds_since(*sync_began_);
        writer_.note_batch_time(Millis(took_us / 1000));
        stats_.sync_us_min = stats_.syncs == 0 ? took_us : std::min(stats_.sync_us_min, took_us);
        ++stats_.syncs;
        stats_.sync_us_max = std::max(stats_.sync_us_max, took_us);
        sync_us_max_recent_.add(steady_clock::now(), took_us);
        stats_.sync_us_sum += took_us;
        count_sizes();
        sync_began_.reset();
    }

    void report_progress() {
        const auto progress = writer_.progress();
        ZABD_ASSERT(progress.truncations >= progress_reported_.truncations);
        if (progress.truncations != progress_reported_.truncations) reader_.on_truncated(progress.truncations);
        if (progress != std::exchange(progress_reported_, progress)) on_progress_(progress);
    }

    /// Finishes the segment job that is done, and starts the next one. Jobs run beside the writing, because building
    /// and removing files is slow.
    void maintain_segments() {
        {
            const std::lock_guard lock(mutex_);
            if (segment_job_.valid() && !segment_job_done_) return;
        }
        finish_segment_job();
        auto job = writer_.next_segment_job(instant_of(steady_clock::now()));
        report_progress();  // the log may begin later, if segments were released
        if (!job) return;
        segment_job_ = std::async(std::launch::async, [this, job = std::move(*job)] {
            auto result = or_fatal(run_segment_job(files_, job));
            signal_writer([&] { return segment_job_done_ = true; });
            return result;
        });
    }

    void finish_segment_job() {
        if (!segment_job_.valid()) return;
        writer_.finish_segment_job(segment_job_.get(), instant_of(steady_clock::now()));
        {
            const std::lock_guard lock(mutex_);
            segment_job_done_ = false;
            count_sizes();
        }
        report_progress();
    }

    // Used by the writer thread; by the core's thread before start().
    LogWriter writer_;
    FileSystem& files_;
    const bool pacing_;
    SyncPacer pacer_;
    LogReadThread reader_;
    std::function<void(const LogProgress&)> on_progress_;
    LogProgress progress_reported_;
    std::future<SegmentJobResult> segment_job_;

    // Used by the core's thread only.
    Zxid zxid_appended_;
    std::vector<Task> collected_;
    std::uint64_t truncations_requested_ = 0;

    mutable std::mutex mutex_;  // guards all members below
    std::condition_variable wake_;
    std::vector<Task> queue_;
    std::optional<Zxid> released_;   // set by the core, not yet seen by the writer thread
    std::optional<LogReach> reach_;  // likewise
    bool next_requested_ = false;    // likewise
    bool segment_job_done_ = false;
    bool thread_waits_ = false;
    bool stopping_ = false;
    Stats stats_;
    std::optional<steady_clock::time_point> sync_began_;
    RecentMax<steady_clock::time_point> sync_us_max_recent_;

    std::thread thread_;
};

}  // namespace

std::unique_ptr<Log> Log::with_segments(const LogOptions& options, std::unique_ptr<LogSegments> segments) {
    return std::make_unique<ThreadedLog>(std::move(segments), options);
}

}  // namespace zabd::storage
