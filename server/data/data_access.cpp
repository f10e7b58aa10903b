#include "server/data/data_access.hpp"

#include "base/text.hpp"
#include "server/convert/state_stream.hpp"
#include "server/data/storage_shell.hpp"
#include "storage/backup/recovery_target.hpp"
#include "zab/ensemble_id.hpp"
#include "zab/quorum_peer.hpp"

namespace zabd::server {

class DataAccess::LiveSource final : public backup::Source {
public:
    /// Several times the distance of the marks in the log's index, as each read begins at one.
    static constexpr std::size_t kLogReadBytes = 1 << 20;

    LiveSource(DataAccess& access, std::uint64_t mebibytes_per_second)
        : access_(access), bytes_per_second_(mebibytes_per_second << 20), kept_(access.storage_.log_holds().add()) {}

    /// A learner applies before its log has the transaction, and a backup must have what its clients have seen. The
    /// wait ends, because a member that lags leaves its role. On a full disk it ends before callers time out.
    Result<backup::SourceState> applied() override {
        constexpr Millis kPollInterval{2};
        const auto overdue_at = std::chrono::steady_clock::now() + std::chrono::seconds(3);
        for (std::optional<Zxid> seen;;) {
            const auto now =
                access_.ask([](QueryContext& context, StorageShell&) { return context.core().inspect().status(); });
            if (!now) return std::unexpected(now.error());
            if (!seen) seen = now->zxid_applied;
            if (now->zxid_logged >= *seen || (!now->serving && !now->partitioned)) break;
            if (std::chrono::steady_clock::now() > overdue_at && disk_is_full())
                return failure(ErrorKind::kInUse, blocked_by_full_disk("log lacks the last writes"));
            ZABD_TRY(access_.sleep(kPollInterval));
        }
        const auto server = static_cast<std::int32_t>(access_.self_);
        return access_.ask([server](QueryContext& context, StorageShell& storage) {
            const auto status = context.core().inspect().status();
            const backup::Point point{status.zxid_logged, static_cast<std::int64_t>(status.digest_logged),
                                      static_cast<std::int64_t>(backup::wall_clock())};
            const auto& state = storage.hard_state();
            return backup::SourceState{.point = point,
                                       .log_begin = storage.log_begin(),
                                       .server = server,
                                       .members = members_of(context.core()),
                                       .lineage = zab::lineage_of(state, point.zxid),
                                       .timelines = state.timelines,
                                       .serving = status.serving && status.state != core::ServerState::kReadOnly,
                                       .confirmed = state.has_history && !state.provisional &&
                                                    point.zxid >= state.fuzzy_until &&
                                                    !context.core().inspect().zab().withholds_data() &&
                                                    context.core().inspect().residence() == core::Residence::kInMemory,
                                       .log_end = status.zxid_proposed,
                                       .has_tenants = state.has_tenants};
        });
    }

    Result<std::unique_ptr<storage::SnapshotSource>> checkpoint() override {
        auto opened = access_.await<std::unique_ptr<storage::SnapshotSource>>(
            [&storage = access_.storage_](QueryContext&, const auto& answer) { storage.open_snapshot(answer); });
        if (!opened || *opened) return opened;
        const auto corruption =
            access_.ask([](QueryContext&, StorageShell& storage) { return storage.checkpoint_corruption(); });
        if (corruption && !corruption->empty()) return failure(ErrorKind::kCorrupt, *corruption);
        // The disk has no space for the first batch, so the log still has every transaction.
        if (access_.ask([](QueryContext&, StorageShell& storage) { return storage.log_has_all(); }).value_or(false))
            return initial_snapshot();
        if (disk_is_full()) return failure(ErrorKind::kIo, blocked_by_full_disk("checkpoint is half written"));
        return failure(ErrorKind::kIo, "the checkpoint cannot be opened now");
    }

    Result<std::vector<LogRecord>> read_log(Zxid after) override {
        auto records = access_.await<std::vector<LogRecord>>(
            [&storage = access_.storage_, after](QueryContext&, const auto& answer) {
                storage.read_log(after, kLogReadBytes, answer);
            });
        if (!records || !records->empty()) return records;
        return failure(ErrorKind::kCorrupt, "the log does not have the transactions after " + hex(after));
    }

    void keep_log_after(Zxid zxid) override { *kept_ = zxid; }

    Result<void> pace(std::size_t bytes) override {
        using std::chrono::microseconds;
        const auto now = std::chrono::steady_clock::now();
        const microseconds share(bytes_per_second_ == 0 ? 0 : bytes * std::micro::den / bytes_per_second_);
        due_ = std::max(due_ + share, now);
        return access_.sleep(std::chrono::duration_cast<microseconds>(due_ - now));
    }

private:
    bool disk_is_full() {
        return access_.ask([](QueryContext&, StorageShell& storage) { return storage.disk_is_full(); }).value_or(false);
    }

    static std::string blocked_by_full_disk(const std::string& effect) {
        return "this server's disk is full, and its " + effect + ": free some space, or ask another member";
    }

    DataAccess& access_;
    std::uint64_t bytes_per_second_;
    LogHolds::Hold kept_;
    std::chrono::steady_clock::time_point due_ = std::chrono::steady_clock::now();  // of the last bytes
};

std::unique_ptr<backup::Source> DataAccess::source(std::uint64_t mebibytes_per_second) {
    return std::make_unique<LiveSource>(*this, mebibytes_per_second);
}

Result<void> DataAccess::await_checkpoint() {
    constexpr Millis kPollInterval{20};
    const auto reader = source(0);
    const auto present = ZABD_TRY(reader->present());
    for (bool first = true;; first = false) {
        const auto stats = ask([first](CommandContext& context, StorageShell& storage) {
            if (first) {
                context.flush_images();
                storage.hurry_checkpoint(context.core().inspect().zxid_applied());
            }
            return context.stats();
        });
        if (!stats) return std::unexpected(stats.error());
        if (stats->zxid_checkpointed >= present.point.zxid) return {};
        if (stats->disk_full) return failure(ErrorKind::kNoSpace, "the disk is full: use zabctl backup instead");
        ZABD_TRY(sleep(kPollInterval));
    }
}

Result<HardState> DataAccess::hard_state() {
    return ask([](QueryContext&, StorageShell& storage) { return storage.hard_state(); });
}

Result<Zxid> DataAccess::archive_now() {
    const auto answer = await<Result<Zxid>>([this](QueryContext&, const auto& done) {
        if (archive_) return archive_(done);
        done(failure(
            ErrorKind::kBadConfig,
            "this server has no archive: set zabd.archive.store, zabd.archive.directory or zabd.archive.command"));
    });
    return answer ? *answer : std::unexpected(answer.error());
}

Result<void> DataAccess::reopen(Work work) {
    const auto begun = ask([this, work = std::move(work)](QueryContext&, StorageShell&) { return reopen_(work); });
    return begun.value_or(false) ? Result<void>() : failure(ErrorKind::kInUse, "the server stops");
}

Result<void> DataAccess::sleep(std::chrono::microseconds time) {
    constexpr std::chrono::microseconds kLongest = std::chrono::years(100);  // clocks count in ns
    std::unique_lock lock(wakeup_->mutex);
    if (time.count() > 0)
        wakeup_->changed.wait_for(lock, std::min(time, kLongest), [this] { return stopping_.load(); });
    return stopping_ ? failure(ErrorKind::kInUse, "the server stops") : Result<void>();
}

bool DataAccess::await_release(const std::function<void(std::shared_ptr<void>)>& pass) {
    const auto released = std::make_shared<bool>(false);
    pass(std::shared_ptr<void>(nullptr, [released, wakeup = wakeup_](void*) {
        const std::lock_guard lock(wakeup->mutex);
        *released = true;
        wakeup->changed.notify_all();
    }));
    std::unique_lock lock(wakeup_->mutex);
    wakeup_->changed.wait(lock, [&] { return *released || stopping_; });
    return *released;
}

void DataAccess::stop() {
    const std::lock_guard lock(wakeup_->mutex);
    stopping_ = true;
    wakeup_->changed.notify_all();
}

std::string members_of(const core::Core& core) {
    const wire::Id super[] = {{"super", ""}};
    return std::string(core.inspect().node("/zookeeper/config", super).node.data.view());
}

}  // namespace zabd::server
