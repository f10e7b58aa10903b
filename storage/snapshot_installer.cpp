#include "storage/snapshot_installer.hpp"

#include "base/assert.hpp"
#include "base/system/worker.hpp"
#include "storage/checkpoint/lmdb_store.hpp"
#include "storage/checkpoint/pending_images.hpp"
#include "storage/disk/file_watch.hpp"
#include "storage/log/segments.hpp"
#include "storage/new_directory.hpp"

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

class SnapshotInstaller::Impl {
public:
    Impl(const DataDir& directory, HardStateWriter& hard_state, const SnapshotInstallerOptions& options)
        : directory_(directory), hard_state_(hard_state), options_(options) {}

    void submit(Worker::Job job) { worker_.post(std::move(job)); }
    void put(StateImages images, bool begins) {
        const auto bytes = memory_bytes(images);
        queued_bytes_ += bytes;
        submit([this, images = std::move(images), begins, bytes]() mutable {
            if (begins) begin();
            queued_bytes_ -= bytes;
            add(std::move(images));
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
    void begin() {
        if (!drop() || !retry_while_disk_full([&] { return directory_.make_generation(next()); })) return;
        CheckpointSummary nothing;
        auto store = retry_while_disk_full([&] {
            return LmdbStore::open(
                {.directory = directory_.checkpoint_directory(next()), .identity = directory_.identity(next())}, {},
                nothing);
        });
        if (!store) return;
        store_ = std::move(**store);
        pending_.emplace(Zxid{});
    }

    void add(StateImages images) {
        if (!store_) return;  // dropped while it waited for disk space
        zxid_ = images.zxid;
        pending_->add(std::move(images));
        if (pending_->bytes() >= NewDirectory::kBatchBytes) commit();
    }

    void finish(Zxid zxid, const std::function<void(Installed)>& done) {
        if (store_ && !pending_->empty()) commit();
        if (!store_) return;
        ZABD_ASSERT(zxid == zxid_);
        auto log = retry_while_disk_full([&]() -> Result<std::unique_ptr<Log>> {
            const auto options = log_options();
            ZABD_TRY(drop_new_log(options_.watch, options.directory));
            return Log::create(options, zxid);
        });
        if (!log) return;
        if (!switch_generation()) return;
        Installed installed{.zxid = zxid,
                            .checkpoint = Checkpoint::with_store(checkpoint_options(), std::move(store_), zxid),
                            .log = std::move(**log)};
        pending_.reset();
        done(std::move(installed));
    }

    /// False: the files stay for lack of space. The next snapshot or the next start removes them.
    bool drop() {
        store_.reset();
        pending_.reset();
        for (const auto other : {generation_ - 1, next()}) {
            options_.watch.release(directory_.log_directory(other));
            options_.watch.release(directory_.checkpoint_directory(other));
        }
        if (options_.watch.alarmed()) return false;
        return retry_while_disk_full([&] { return directory_.remove_other_generations(generation_); }).has_value();
    }

    void retire(std::unique_ptr<Log> log, std::unique_ptr<Checkpoint> checkpoint) {
        ZABD_ASSERT(!store_);
        log->stop();
        checkpoint->stop();
        log.reset();
        checkpoint.reset();
        drop();
    }

private:
    [[nodiscard]] DataDir::Generation next() const { return generation_ + 1; }

    void set_disk_full_error(std::optional<Error> error) {
        const std::lock_guard lock(mutex_);
        disk_full_error_ = std::move(error);
    }

    void commit() {
        auto written = pending_->split();
        const auto batch = written.batch();
        if (!retry_while_disk_full([&] { return store_->commit(batch); })) store_.reset();
    }

    /// Repeats `work` while the disk is full. nullopt: drop() was called, or the installer stops.
    template <class Work>
    auto retry_while_disk_full(const Work& work) -> std::optional<std::invoke_result_t<Work>> {
        do {
            auto done = work();
            if (!done && done.error().code != ErrorKind::kNoSpace && options_.watch.check())
                stop_after_disk_error("install", done.error());
            set_disk_full_error(done ? std::nullopt : std::optional(done.error()));
            if (done) return done;
        } while (worker_.sleep(kRetrySpace, [this] { return drops_ != 0; }));
        set_disk_full_error(std::nullopt);
        return std::nullopt;
    }

    /// Makes the new generation the valid one. False: the installer stopped before there was space for that.
    bool switch_generation() {
        const auto saved = std::make_shared<std::promise<void>>();
        const auto done = saved->get_future();
        hard_state_.update([generation = next()](StoredHardState& state) { state.generation = generation; },
                           [saved] { saved->set_value(); });
        while (done.wait_for(kRetrySpace) != std::future_status::ready) {
            if (worker_.stopping()) return false;
        }
        generation_ = next();
        return true;
    }

    [[nodiscard]] LogOptions log_options() const {
        auto options = options_.log;
        options.directory = directory_.log_directory(next());
        options.identity = directory_.identity(next());
        options.files = &options_.watch;
        return options;
    }

    [[nodiscard]] CheckpointOptions checkpoint_options() const {
        return {.directory = directory_.checkpoint_directory(generation_),
                .identity = directory_.identity(generation_),
                .triggers = options_.checkpoint,
                .watch = &options_.watch};
    }

    const DataDir& directory_;
    HardStateWriter& hard_state_;

    const SnapshotInstallerOptions options_;
    std::atomic<std::uint64_t> queued_bytes_ = 0;
    std::atomic<std::uint64_t> drops_ = 0;  // requested, not yet done

    // Used by the installer's thread only.
    DataDir::Generation generation_ = options_.generation;  // of the log and checkpoint in use
    std::unique_ptr<LmdbStore> store_;                      // nullptr: no state is being put, or it was dropped
    std::optional<PendingImages> pending_;
    Zxid zxid_;

    mutable std::mutex mutex_;  // guards disk_full_error_
    std::optional<Error> disk_full_error_;
    Worker worker_{Worker::AtEnd::kDrop};
};

SnapshotInstaller::SnapshotInstaller(const DataDir& directory, HardStateWriter& hard_state,
                                     const SnapshotInstallerOptions& options)
    : impl_(std::make_unique<Impl>(directory, hard_state, options)) {}
SnapshotInstaller::~SnapshotInstaller() = default;

void SnapshotInstaller::put(StateImages images, bool begins) { impl_->put(std::move(images), begins); }

std::uint64_t SnapshotInstaller::queued_bytes() const { return impl_->queued_bytes(); }

void SnapshotInstaller::finish(Zxid zxid, std::function<void(Installed)> done) {
    impl_->submit([impl = impl_.get(), zxid, done = std::move(done)] { impl->finish(zxid, done); });
}

void SnapshotInstaller::drop() { impl_->request_drop(); }

std::optional<Error> SnapshotInstaller::disk_full_error() const { return impl_->disk_full_error(); }

void SnapshotInstaller::retire(std::unique_ptr<Log> log, std::unique_ptr<Checkpoint> checkpoint) {
    impl_->submit([impl = impl_.get(), log = std::move(log), checkpoint = std::move(checkpoint)]() mutable {
        impl->retire(std::move(log), std::move(checkpoint));
    });
}

}  // namespace zabd::storage
