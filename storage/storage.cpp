#include "storage/storage.hpp"

#include "base/assert.hpp"
#include "storage/disk/file.hpp"
#include "storage/generations.hpp"
#include "storage/preload.hpp"
#include "wire/ensemble_key.hpp"

#include <algorithm>
#include <optional>
#include <utility>

namespace zabd::storage {

namespace {

class Recovery {
public:
    Recovery(const StorageOptions& options, const RecoveryVisitor& visitor) : options_(options), visitor_(visitor) {}

    Result<Storage> run() {
        ZABD_TRY(open_directory());
        const auto opened = open_generation();
        // Other generations are removed only if this one has proved intact, or needs their disk space.
        if (!opened && opened.error().code != ErrorKind::kNoSpace) return std::unexpected(opened.error());
        ZABD_TRY(remove_other_generations());
        if (!opened) return std::unexpected(opened.error());
        storage_.hard_state_found = hard_state_->current();
        storage_.hard_state = std::make_unique<HardStateWriter>(std::move(hard_state_));
        storage_.installer = std::make_unique<SnapshotInstaller>(
            *storage_.directory, *storage_.hard_state,
            SnapshotInstallerOptions{.log = options_.log,
                                     .checkpoint = options_.checkpoint,
                                     .generation = storage_.hard_state_found.generation,
                                     .watch = *storage_.watch});
        return std::move(storage_);
    }

private:
    [[nodiscard]] DataDir::Generation generation() const { return hard_state_->current().generation; }

    Result<void> open_directory() {
        const auto& log_root = options_.log_root.empty() ? options_.data_root : options_.log_root;
        storage_.directory = ZABD_TRY(DataDir::open(options_.data_root, log_root));
        storage_.watch = std::make_unique<FileWatch>();
        for (const auto& root : {options_.data_root, log_root})
            for (const auto* name : {"format", "lock"}) storage_.watch->track(root / "zabd" / name, 0);
        hard_state_ =
            ZABD_TRY(HardStateFile::open(*storage_.watch, storage_.directory->hard_state_path(), std::nullopt));
        const auto newest = newest_with_log(storage_.directory->log_directory(0).parent_path());
        if (hard_state_->may_be_outdated() && newest > generation())
            return failure(ErrorKind::kCorrupt, storage_.directory->hard_state_path().string() +
                                                    ": corrupt: it is older than " +
                                                    storage_.directory->log_directory(*newest).string());
        return handle_initialize_file();
    }

    Result<void> remove_other_generations() {
        // A restart must work on a disk that takes no write.
        if (auto copied = hard_state_->ensure_copy(); !copied && copied.error().code != ErrorKind::kNoSpace)
            return copied;
        return storage_.directory->remove_other_generations(generation());
    }

    /// Marks an empty member as one of a new ensemble, if the operator's file is there. The file is removed after the
    /// mark is durable.
    Result<void> handle_initialize_file() {
        for (const auto& root : {options_.data_root, options_.log_root}) {
            const auto path = root / kInitializeFile;
            std::error_code error;
            if (root.empty() || !std::filesystem::exists(path, error)) continue;
            auto state = hard_state_->current();
            if (options_.member && !state.has_history && state.current_epoch == 0) {
                storage_.initialized = true;
                wire::mark_as_new(state.secret);
                ZABD_TRY(hard_state_->save(state));
            }
            ZABD_TRY(real_file_system().remove(path));
            ZABD_TRY(real_file_system().sync_directory(root));
        }
        return {};
    }

    Result<void> open_generation() {
        ZABD_TRY(expect_log());
        ZABD_TRY(check_preloaded_hard_state());
        ZABD_TRY(storage_.directory->make_generation(generation()));
        ZABD_TRY(open_checkpoint());
        return open_log();
    }

    /// A server with a history must have a segment, because the log never removes its last one.
    [[nodiscard]] Result<void> expect_log() const {
        if (!hard_state_->current().has_history) return {};
        const auto directory = storage_.directory->log_directory(generation());
        if (has_segment(directory)) return {};
        return failure(
            ErrorKind::kCorrupt,
            directory.string() +
                ": the log is lost: this server has a history, but there is no segment. Is its disk mounted?");
    }

    /// These fields decide how records are applied. The generation is a part of the checkpoint's identity.
    [[nodiscard]] Result<void> check_preloaded_hard_state() const {
        const auto rules = [](const HardState& state) { return std::pair(state.fuzzy_until, state.mixed_until); };
        if (!visitor_.preloaded || rules(visitor_.preloaded->hard_state) == rules(hard_state_->current())) return {};
        return failure(ErrorKind::kIo,
                       storage_.directory->hard_state_path().string() + ": has changed since the preload");
    }

    Result<void> open_checkpoint() {
        const CheckpointOptions options{.directory = storage_.directory->checkpoint_directory(generation()),
                                        .identity = storage_.directory->identity(generation()),
                                        .triggers = options_.checkpoint,
                                        .watch = storage_.watch.get()};
        auto state = visitor_.state;
        if (visitor_.preloaded) state.preloaded = &visitor_.preloaded->checkpoint;
        storage_.checkpoint = ZABD_TRY(Checkpoint::open(options, state, storage_.checkpoint_found));
        return {};
    }

    Result<void> visit_state() const {
        const auto& scan = storage_.log_found;
        RecoveredState found{hard_state_->current(), storage_.checkpoint_found, scan.zxid_begin, scan.epoch_ends};
        std::erase_if(found.epoch_ends, [&](Zxid end) { return end > found.checkpoint.zxid; });
        return visitor_.on_state(found, *storage_.checkpoint);
    }

    Result<void> open_log() {
        auto options = options_.log;
        options.directory = storage_.directory->log_directory(generation());
        options.identity = storage_.directory->identity(generation());
        options.files = storage_.watch.get();
        options.preloaded = visitor_.preloaded ? &visitor_.preloaded->log : nullptr;
        // on_state needs the begin of the log, which is known only when the log passes its first record.
        std::optional<Result<void>> state_visited;
        const auto on_record = [&](LogRecord record) {
            ZABD_ASSERT(record.zxid > storage_.checkpoint_found.zxid);
            if (!state_visited) state_visited = visit_state();
            if (*state_visited) visitor_.on_record(std::move(record));
        };
        auto log = ZABD_TRY(Log::open(options, storage_.checkpoint_found.zxid, on_record, storage_.log_found));
        // Log::open() has returned an error for files that violate this.
        ZABD_ASSERT(storage_.log_found.zxid_begin <= storage_.checkpoint_found.zxid);
        ZABD_ASSERT(storage_.checkpoint_found.zxid <= storage_.log_found.zxid_last);
        if (!state_visited) state_visited = visit_state();
        if (!*state_visited) return *state_visited;
        storage_.log = std::move(log);
        return {};
    }

    const StorageOptions& options_;
    const RecoveryVisitor& visitor_;
    Storage storage_;
    std::unique_ptr<HardStateFile> hard_state_;
};

}  // namespace

Result<Storage> open_storage(const StorageOptions& options, const RecoveryVisitor& visitor) {
    return Recovery(options, visitor).run();
}

}  // namespace zabd::storage
