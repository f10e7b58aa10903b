#include "storage/recovery.hpp"

#include "base/assert.hpp"
#include "storage/contents.hpp"
#include "storage/log/format.hpp"
#include "storage/log/old_segments.hpp"
#include "storage/preload.hpp"
#include "wire/ensemble_key.hpp"

#include <optional>
#include <utility>

namespace zabd::storage {

namespace {

class Recovery {
public:
    Recovery(const Generations& generations, const StoreVisitor& visitor)
        : generations_(generations), visitor_(visitor) {}

    Result<RecoveredFiles> run() {
        found_.hard_state = ZABD_TRY(open_hard_state(files_, layout_));
        for (const auto& side : layout_.sides()) ZABD_TRY(handle_initialize_file(side));
        const auto opened = open_generation();
        // Other generations are removed only if this one has proved intact, or needs their disk space.
        if (!opened && opened.error().code != ErrorKind::kNoSpace) return std::unexpected(opened.error());
        ZABD_TRY(remove_other_generations());
        if (!opened) return std::unexpected(opened.error());
        return std::move(found_);
    }

private:
    [[nodiscard]] const StoredHardState& state() const { return found_.hard_state->current(); }

    Result<void> remove_other_generations() {
        // A restart must work on a disk that takes no write.
        if (auto copied = found_.hard_state->ensure_copy(); !copied && copied.error().code != ErrorKind::kNoSpace)
            return copied;
        return generations_.remove_others(state().generation);
    }

    /// Marks an empty server as one of a new ensemble, if the operator's file is there. The file is removed after the
    /// mark is durable.
    Result<void> handle_initialize_file(const Layout& side) {
        const auto kind = ZABD_TRY(files_.kind_of(side.initialize_file()));
        if (kind != EntryKind::kFile) return {};
        if (auto marked = state(); !marked.has_history && marked.current_epoch == 0) {
            found_.initialized = true;
            marked.provenance = Provenance::kOwn;
            wire::mark_as_new(marked.secret);
            ZABD_TRY(found_.hard_state->save(marked));
        }
        ZABD_TRY(files_.remove(side.initialize_file()));
        return files_.sync_directory(side.root());
    }

    Result<void> open_generation() {
        ZABD_TRY(expect_log());
        ZABD_TRY(check_preloaded_hard_state());
        auto loader = visitor_.state;
        if (visitor_.preloaded) loader.preloaded = &visitor_.preloaded->checkpoint;
        if (!visitor_.preloaded) ZABD_TRY(drop_cached_log());
        loader.on_zxid = [this](Zxid checkpointed) { fetch_log(checkpointed); };
        store_ = ZABD_TRY(generations_.open_checkpoint(state().generation, loader, checkpoint_));
        return open_log();
    }

    [[nodiscard]] Result<void> drop_cached_log() const {
        const auto directory = layout_.log(state().generation);
        const auto names = ZABD_TRY(files_.list_if_present(directory));
        for (const auto& name : names) {
            if (!segment_number(name)) continue;
            const auto file = ZABD_TRY(files_.open_to_read(directory / name));
            file->drop_cache();
        }
        return {};
    }

    /// Lets the disk read the beginning of the log while the checkpoint is loaded. Errors are left to open_log().
    void fetch_log(Zxid checkpointed) const {
        constexpr std::uint64_t kAheadBytesMax = 512 << 20;
        const auto options = generations_.log_options(state().generation);
        const auto names = files_.list(options.directory).value_or(std::vector<std::string>());
        const auto old = old_segments(options, names, checkpointed);
        std::uint64_t bytes = 0;
        for (const auto& name : names) {
            const auto number = segment_number(name);
            if (!number || old.contains(*number)) continue;
            const auto file = files_.open_to_read(options.directory / name);
            if (!file) return;
            bytes += (*file)->size().value_or(0);
            if (bytes > kAheadBytesMax) return;
            (*file)->read_ahead();
        }
    }

    /// A server with a history must have a segment, because the log never removes its last one.
    [[nodiscard]] Result<void> expect_log() const {
        if (!state().has_history) return {};
        const auto directory = layout_.log(state().generation);
        const auto segments = ZABD_TRY(count_segments(files_, directory));
        if (segments != 0) return {};
        return failure(ErrorKind::kCorrupt, directory.string() +
                                                ": the log is lost: this server has a history, but there is no "
                                                "segment. Check that its disk is mounted");
    }

    /// These fields decide how records are applied. The generation is a part of the checkpoint's identity.
    [[nodiscard]] Result<void> check_preloaded_hard_state() const {
        const auto rules = [](const HardState& one) { return std::pair(one.fuzzy_until, one.mixed_until); };
        if (!visitor_.preloaded || rules(visitor_.preloaded->hard_state) == rules(state())) return {};
        return failure(ErrorKind::kIo, layout_.hard_state().string() + ": has changed since the preload");
    }

    Result<void> visit_state() {
        RecoveredState recovered{state(), checkpoint_, found_.scan.zxid_begin, found_.scan.epoch_ends};
        std::erase_if(recovered.epoch_ends, [&](Zxid end) { return end > checkpoint_.zxid; });
        return visitor_.on_state(recovered, std::move(store_));
    }

    Result<void> open_log() {
        auto options = generations_.log_options(state().generation);
        options.preloaded = visitor_.preloaded ? &visitor_.preloaded->log : nullptr;
        options.fetched = !visitor_.preloaded;
        // on_state needs the begin of the log, which is known only when the log passes its first record.
        std::optional<Result<void>> state_visited;
        const auto on_record = [&](LogRecord record) {
            ZABD_ASSERT(record.zxid > checkpoint_.zxid);
            if (!state_visited) state_visited = visit_state();
            if (*state_visited) visitor_.on_record(std::move(record));
        };
        found_.log = ZABD_TRY(LogSegments::open(options, checkpoint_.zxid, on_record, found_.scan));
        // LogSegments::open() has returned an error for files that violate this.
        ZABD_ASSERT(found_.scan.zxid_begin <= checkpoint_.zxid);
        ZABD_ASSERT(checkpoint_.zxid <= found_.scan.zxid_last);
        return state_visited ? *state_visited : visit_state();
    }

    const Generations& generations_;
    Volume& files_ = generations_.files();
    const Layout& layout_ = generations_.layout();
    const StoreVisitor& visitor_;
    std::unique_ptr<CheckpointStore> store_;  // until the visitor gets it
    CheckpointSummary checkpoint_;
    RecoveredFiles found_;
};

}  // namespace

Result<std::unique_ptr<HardStateFile>> open_hard_state(Volume& files, const Layout& layout) {
    auto file = ZABD_TRY(HardStateFile::open(files, layout.hard_state(), std::nullopt));
    if (!file->may_be_outdated()) return file;
    const auto newest = ZABD_TRY(newest_with_log(files, layout));
    if (!newest || *newest <= file->current().generation) return file;
    return failure(ErrorKind::kCorrupt,
                   layout.hard_state().string() + ": corrupt: it is older than " + layout.log(*newest).string());
}

Result<void> mark_as_copy(Volume& files, const Layout& layout) {
    const auto file = ZABD_TRY(open_hard_state(files, layout));
    auto state = file->current();
    state.provenance = Provenance::kCopy;
    return file->save(state);
}

Result<RecoveredFiles> recover(const Generations& generations, const StoreVisitor& visitor) {
    return Recovery(generations, visitor).run();
}

}  // namespace zabd::storage
