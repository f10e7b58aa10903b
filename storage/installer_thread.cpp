#include "storage/installer_thread.hpp"

#include "base/assert.hpp"
#include "base/system/worker.hpp"
#include "storage/disk/file_watch.hpp"
#include "storage/snapshot_installer.hpp"

#include <atomic>
#include <chrono>
#include <filesystem>
#include <future>
#include <mutex>
#include <optional>
#include <utility>

namespace zabd::storage {

namespace {

constexpr std::chrono::seconds kRetrySpace{1};

}  // namespace

std::unique_ptr<Checkpoint> GenerationThreads::checkpoint(Generation generation, std::unique_ptr<CheckpointStore> store,
                                                          Zxid zxid) const {
    auto options = generations.checkpoint_options(generation);
    options.triggers = triggers;
    options.watch = &watch;
    return Checkpoint::with_store(options, std::move(store), zxid);
}

std::unique_ptr<Log> GenerationThreads::log(Generation generation, std::unique_ptr<LogSegments> segments) const {
    return Log::with_segments(generations.log_options(generation), std::move(segments));
}

class InstallerThread::Impl {
public:
    Impl(const GenerationThreads& threads, Generation valid, HardStateWriter& hard_state)
        : threads_(threads), hard_state_(hard_state), installer_(threads.generations, valid) {}

    void submit(Worker::Job job) { worker_.post(std::move(job)); }
    void put(StateImages images, bool begins) {
        const auto bytes = memory_bytes(images);
        queued_bytes_ += bytes;
        submit([this, images = std::move(images), begins, bytes]() mutable {
            queued_bytes_ -= bytes;
            installer_.put(std::move(images), begins);
            if (installer_.has_draft() && !retry_while_disk_full([this] { return installer_.work(); }))
                installer_.drop();
        });
    }
    [[nodiscard]] std::uint64_t queued_bytes() const { return queued_bytes_; }
    /// As drop(), from the core's thread: also ends a wait for disk space.
    void request_drop() {
        ++drops_;
        submit([this] {
            drop();
            --drops_;
        });
    }
    [[nodiscard]] std::optional<Error> disk_full_error() const {
        const std::lock_guard lock(mutex_);
        return disk_full_error_;
    }

    // The functions below run on the installer's thread.
    void finish(Zxid zxid, const std::function<void(Installed)>& done) {
        if (!installer_.has_draft()) return;  // dropped while it waited for disk space
        auto opened =
            retry_while_disk_full([&] { return installer_.finish(zxid, std::bind_front(&Impl::switch_to, this)); });
        if (!opened) return;
        done({.zxid = zxid,
              .checkpoint = threads_.checkpoint(opened->number, std::move(opened->checkpoint), zxid),
              .log = threads_.log(opened->number, std::move(opened->log))});
    }

    /// If the files stay for lack of space, the next snapshot or the next start removes them.
    void drop() {
        installer_.drop();
        (void)retry_while_disk_full([this] { return installer_.work(); });
    }

    void retire(std::unique_ptr<Log> log, std::unique_ptr<Checkpoint> checkpoint) {
        ZABD_ASSERT(!installer_.has_draft());
        log->stop();
        checkpoint->stop();
        log.reset();
        checkpoint.reset();
        drop();
    }

private:
    void set_disk_full_error(std::optional<Error> error) {
        const std::lock_guard lock(mutex_);
        disk_full_error_ = std::move(error);
    }

    /// Repeats `work` while the disk is full. It fails only if drop() was called, or the installer stops.
    template <class Work>
    std::invoke_result_t<Work> retry_while_disk_full(const Work& work) {
        auto done = work();
        while (!done) {
            if (done.error().code != ErrorKind::kNoSpace && threads_.watch.check())
                stop_after_disk_error("install", done.error());
            set_disk_full_error(done.error());
            if (!worker_.sleep(kRetrySpace, [this] { return drops_ != 0; })) break;
            done = work();
        }
        set_disk_full_error(std::nullopt);
        return done;
    }

    Result<void> switch_to(Generation generation) {
        const auto saved = std::make_shared<std::promise<void>>();
        const auto done = saved->get_future();
        hard_state_.update([generation](StoredHardState& state) { state.generation = generation; },
                           [saved] { saved->set_value(); });
        while (done.wait_for(kRetrySpace) != std::future_status::ready)
            if (worker_.stopping())
                return failure(ErrorKind::kNoSpace, "stopped while the hard state waited for space");
        return {};
    }

    const GenerationThreads threads_;
    HardStateWriter& hard_state_;
    SnapshotInstaller installer_;  // used by the thread only
    std::atomic<std::uint64_t> queued_bytes_ = 0;
    std::atomic<std::uint64_t> drops_ = 0;  // requested, not yet done

    mutable std::mutex mutex_;  // guards disk_full_error_
    std::optional<Error> disk_full_error_;
    Worker worker_{Worker::AtEnd::kDrop};
};

InstallerThread::InstallerThread(const GenerationThreads& threads, Generation valid, HardStateWriter& hard_state)
    : impl_(std::make_unique<Impl>(threads, valid, hard_state)) {}
InstallerThread::~InstallerThread() = default;

void InstallerThread::put(StateImages images, bool begins) { impl_->put(std::move(images), begins); }

std::uint64_t InstallerThread::queued_bytes() const { return impl_->queued_bytes(); }

void InstallerThread::finish(Zxid zxid, std::function<void(Installed)> done) {
    impl_->submit([impl = impl_.get(), zxid, done = std::move(done)] { impl->finish(zxid, done); });
}

void InstallerThread::drop() { impl_->request_drop(); }

std::optional<Error> InstallerThread::disk_full_error() const { return impl_->disk_full_error(); }

void InstallerThread::retire(std::unique_ptr<Log> log, std::unique_ptr<Checkpoint> checkpoint) {
    impl_->submit([impl = impl_.get(), log = std::move(log), checkpoint = std::move(checkpoint)]() mutable {
        impl->retire(std::move(log), std::move(checkpoint));
    });
}

}  // namespace zabd::storage
