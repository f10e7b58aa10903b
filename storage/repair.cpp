#include "storage/repair.hpp"

#include "storage/checkpoint/lmdb_store.hpp"
#include "storage/data_dir.hpp"
#include "storage/generations.hpp"
#include "storage/log/segments.hpp"
#include "storage/new_directory.hpp"

#include <set>

namespace zabd::storage {

namespace fs = std::filesystem;

namespace {

Result<void> write_checkpoint_of(const IntactHistory& history, const LmdbStoreOptions& options) {
    CheckpointSummary nothing;
    const auto store = ZABD_TRY(LmdbStore::open(options, {}, nothing));
    PendingImages pending(Zxid{});
    Result<void> written;
    const auto commit = [&] {
        if (written && !pending.empty()) written = store->commit(pending.split().batch());
    };
    history.for_each_images([&](StateImages images) {
        if (written) pending.add(std::move(images));
        if (pending.bytes() >= NewDirectory::kBatchBytes) commit();
    });
    commit();
    return written;
}

Result<void> write_generation(const IntactHistory& history, const DataDir& directory, DataDir::Generation generation) {
    ZABD_TRY(directory.make_generation(generation));
    const auto identity = directory.identity(generation);
    ZABD_TRY(write_checkpoint_of(history, {directory.checkpoint_directory(generation), identity}));
    const auto log = ZABD_TRY(
        LogSegments::create({.directory = directory.log_directory(generation), .identity = identity}, history.zxid));
    if (log->rolls_for(history.tail)) {
        auto plan = log->next_plan();
        plan.bytes = kBlockBytes;  // the batch extends it
        auto next = ZABD_TRY(build_segment(real_file_system(), plan));
        log->adopt(std::move(next));
    }
    return history.tail.empty() ? Result<void>() : log->append(history.tail);
}

void discard_generation(const DataDir& directory, DataDir::Generation generation) {
    std::error_code ignored;
    fs::remove_all(directory.log_directory(generation), ignored);
    fs::remove_all(directory.checkpoint_directory(generation), ignored);
}

/// Removes an unfinished successor of ours. Any other may be a copy that somebody has moved here.
std::set<DataDir::Generation> generations_to_keep(const DataPlace& place, const DataDir& directory,
                                                  DataDir::Generation own) {
    if (!has_segment(directory.log_directory(own + 1))) discard_generation(directory, own + 1);
    std::set kept{own};
    for (const auto& root : {place.root, place.log_root})
        for (const auto& path : generations_in(root / "zabd"))
            kept.insert(generation_of(path.filename()).value_or(own));
    return kept;
}

}  // namespace

Result<std::optional<Metadata>> read_metadata(const DataPlace& place) {
    ZABD_TRY(check_data_dir(place.root, place.log_root));
    const auto identity = identity_in_format(place.root).value_or(std::nullopt);
    if (!identity) return std::nullopt;
    const auto salvaged = ZABD_TRY(find_salvageable_files(place));
    if (salvaged && !salvaged->hard_state) return std::unexpected(salvaged->hard_state.error());
    const auto file = ZABD_TRY(HardStateFile::open(real_file_system(), place.root / "zabd" / "hard-state", {}));
    return Metadata{*identity, file->current()};
}

Result<fs::path> replace_generation(const DataPlace& place, Metadata metadata,
                                    const std::optional<IntactHistory>& history) {
    const auto reclaimed = ZABD_TRY(DataDir::reclaim(place.root, place.log_root, metadata.identity));
    const auto& directory = *reclaimed;
    auto& state = metadata.hard_state;
    const auto own = state.generation;
    const auto former = generations_to_keep(place, directory, own);
    state.generation = *former.rbegin() + 1;
    state.has_history = state.has_history && history;

    auto written = history ? write_generation(*history, directory, state.generation) : Result<void>();
    for (const auto generation : former)
        if (written) written = directory.mark_for_quarantine(generation);
    if (!written) discard_generation(directory, state.generation);  // the next attempt needs the space
    if (written) written = write_hard_state(real_file_system(), directory.hard_state_path(), state);
    if (written) written = directory.write_formats();
    if (!written) return std::unexpected(written.error());
    for (const auto generation : former)
        if (generation != own) ZABD_TRY(directory.quarantine(generation));
    return directory.quarantine(own);  // last, because zabd recover reads the newest
}

}  // namespace zabd::storage
