#include "storage/recovery.hpp"

#include "storage/disk/file.hpp"
#include "storage/generations.hpp"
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
        if (auto opened = open_directory(); !opened) return std::unexpected(opened.error());
        const bool half_moved = options_.quarantine && !hard_state_->current().has_history &&
                                storage_.directory->is_marked_for_quarantine(generation());
        auto opened = half_moved ? failure(ErrorKind::kDamaged, "the last start was moving them") : open_generation();
        if (!opened && opened.error().code == ErrorKind::kDamaged && options_.quarantine &&
            !options_.votes_alone(hard_state_->current())) {
            if (auto moved = quarantine(opened.error()); !moved) return std::unexpected(moved.error());
            opened = open_generation();
        }
        // Other generations go only when this one has proved whole, or has no room without their space.
        if (!opened && opened.error().code != ErrorKind::kNoSpace) return std::unexpected(opened.error());
        if (auto removed = remove_other_generations(); !removed) return std::unexpected(removed.error());
        if (!opened) return std::unexpected(opened.error());
        storage_.hard_state_found = hard_state_->current();
        storage_.hard_state = std::make_unique<HardStateWriter>(std::move(hard_state_));
        storage_.installer =
            std::make_unique<Installer>(*storage_.directory, *storage_.hard_state,
                                        InstallerOptions{.segment_bytes = options_.segment_bytes,
                                                         .retain_bytes = options_.retain_bytes,
                                                         .pacing = options_.pacing,
                                                         .checkpoint = options_.checkpoint,
                                                         .generation = storage_.hard_state_found.generation});
        return std::move(storage_);
    }

    Result<std::filesystem::path> only_quarantine() {
        if (auto opened = open_directory(); !opened) return std::unexpected(opened.error());
        if (auto moved = quarantine({}); !moved) return std::unexpected(moved.error());
        return storage_.quarantine->directory;
    }

private:
    [[nodiscard]] DataDir::Generation generation() const { return hard_state_->current().generation; }

    Result<void> open_directory() {
        const auto& log_root = options_.log_root.empty() ? options_.data_root : options_.log_root;
        auto directory = DataDir::open(options_.data_root, log_root);
        if (!directory) return std::unexpected(directory.error());
        storage_.directory = std::move(*directory);
        auto hard_state = HardStateFile::open(real_file_system(), storage_.directory->hard_state_path(), std::nullopt);
        if (!hard_state) return std::unexpected(hard_state.error());
        hard_state_ = std::move(*hard_state);
        const auto newest = newest_with_log(storage_.directory->log_directory(0).parent_path());
        if (hard_state_->may_be_outdated() && newest > generation())
            return failure(ErrorKind::kDamaged, storage_.directory->hard_state_path().string() +
                                                    ": damaged: it is older than " +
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
            if (options_.quarantine && !state.has_history && state.current_epoch == 0) {
                storage_.initialized = true;
                wire::mark_as_new(state.secret);
                if (auto saved = hard_state_->save(state); !saved) return saved;
            }
            if (auto removed = real_file_system().remove(path); !removed) return removed;
            if (auto synced = real_file_system().sync_directory(root); !synced) return synced;
        }
        return {};
    }

    Result<void> open_generation() {
        if (auto there = expect_log(); !there) return there;
        if (auto made = storage_.directory->make_generation(generation()); !made) return made;
        if (auto opened = open_checkpoint(); !opened) return opened;
        return open_log();
    }

    /// A server with a history must have a segment, because the log never removes its last one.
    [[nodiscard]] Result<void> expect_log() const {
        if (!hard_state_->current().has_history) return {};
        const auto directory = storage_.directory->log_directory(generation());
        if (has_segment(directory)) return {};
        return failure(
            ErrorKind::kDamaged,
            directory.string() +
                ": the log is lost: this server has a history, but there is no segment. Is its disk mounted?");
    }

    Result<void> open_checkpoint() {
        const CheckpointOptions options{.directory = storage_.directory->checkpoint_directory(generation()),
                                        .identity = storage_.directory->identity(generation()),
                                        .triggers = options_.checkpoint};
        auto checkpoint = Checkpoint::open(options, visitor_.state, storage_.checkpoint_found);
        if (!checkpoint) return std::unexpected(checkpoint.error());
        storage_.checkpoint = std::move(*checkpoint);
        return {};
    }

    Result<void> visit_state() const {
        const auto& scan = storage_.log_found;
        RecoveredState found{hard_state_->current(), storage_.checkpoint_found, scan.zxid_begin, scan.epoch_ends};
        std::erase_if(found.epoch_ends, [&](Zxid end) { return end > found.checkpoint.zxid; });
        return visitor_.on_state(found, *storage_.checkpoint);
    }

    Result<void> open_log() {
        const LogOptions options{.directory = storage_.directory->log_directory(generation()),
                                 .segment_bytes = options_.segment_bytes,
                                 .identity = storage_.directory->identity(generation()),
                                 .retain_bytes = options_.retain_bytes,
                                 .pacing = options_.pacing};
        // on_state needs the begin of the log, which is known only when the log passes its first record.
        std::optional<Result<void>> state_visited;
        const auto on_record = [&](LogRecord record) {
            if (!state_visited) state_visited = visit_state();
            if (*state_visited) visitor_.on_record(std::move(record));
        };
        auto log = Log::open(options, storage_.checkpoint_found.zxid, on_record, storage_.log_found);
        if (!log) return std::unexpected(log.error());
        if (!state_visited) state_visited = visit_state();
        if (!*state_visited) return *state_visited;
        storage_.log = std::move(*log);
        return {};
    }

    /// (1) The hard state says that there is no history. (2) The log and checkpoint are moved to quarantine. (3) The
    /// next generation begins. After a crash before the end of (2) the next start finds the damage or the mark. After a
    /// crash between (2) and (3) it finds no files, and the hard state tells it that they did not hold everything this
    /// server acknowledged.
    Result<void> quarantine(const Error& why) {
        storage_.checkpoint.reset();
        storage_.checkpoint_found = {};
        if (auto removed = remove_other_generations(); !removed) return removed;
        if (auto marked = storage_.directory->mark_for_quarantine(generation()); !marked) return marked;
        auto state = hard_state_->current();
        state.has_history = false;
        if (auto saved = hard_state_->save(state); !saved) return saved;
        auto directory = storage_.directory->quarantine(state.generation);
        if (!directory) return std::unexpected(directory.error());
        storage_.quarantine = {.directory = std::move(*directory), .reason = why.where};
        if (visitor_.on_quarantine) visitor_.on_quarantine(*storage_.quarantine);
        ++state.generation;
        return hard_state_->save(state);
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

Result<std::filesystem::path> quarantine_data(const StorageOptions& options) {
    return Recovery(options, {}).only_quarantine();
}

}  // namespace zabd::storage
