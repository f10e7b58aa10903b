#include "storage/checkpoint/lmdb_store.hpp"

#include "base/assert.hpp"
#include "storage/checkpoint/lmdb_batch.hpp"
#include "storage/checkpoint/lmdb_environment.hpp"
#include "storage/checkpoint/lmdb_loading.hpp"
#include "storage/checkpoint/lmdb_snapshot.hpp"
#include "storage/checkpoint/lmdb_view.hpp"
#include "storage/checkpoint/spare_directory.hpp"
#include "storage/disk/file_watch.hpp"

#include <lmdb.h>

#include <algorithm>
#include <utility>

namespace zabd::storage {

namespace {

constexpr std::uint64_t kGrowthMin = 1 << 20;
constexpr std::uint64_t kGrowthMax = 256 << 20;
constexpr std::size_t kBatchesCountedMax = 1000;  // of a reader's lag
constexpr std::uint64_t kPagesOfAnyBatch = 64;    // for branch pages and LMDB's own records

std::uint64_t stored_bytes(const PackedNode& image) {
    constexpr std::uint64_t kRecordBytes = 128;  // without name and data
    constexpr std::uint64_t kDataBytes = 24;
    if (image.deleted()) return 0;
    return kRecordBytes + image.name_bytes() + (image.data_changed() ? kDataBytes + image.data().size() : 0);
}

}  // namespace

LmdbStore::LmdbStore(LmdbStoreOptions options, std::unique_ptr<LmdbEnvironment> environment)
    : options_(std::move(options)), environment_(std::move(environment)) {}
LmdbStore::~LmdbStore() = default;

Result<std::unique_ptr<LmdbStore>> LmdbStore::open(const LmdbStoreOptions& options, const CheckpointVisitor& visitor,
                                                   CheckpointSummary& summary) {
    auto environment = LmdbEnvironment::open(options.directory, options.bytes_initial);
    if (!environment) return std::unexpected(environment.error());
    const auto loaded = load_checkpoint(**environment, options.identity, visitor);
    if (!loaded) return std::unexpected(loaded.error());
    (*environment)->release_pages();

    std::unique_ptr<LmdbStore> store(new LmdbStore(options, std::move(*environment)));
    store->meta_.identity = options.identity;
    if (*loaded) store->meta_ = **loaded;
    store->published_ = *loaded;
    store->present_ = loaded->has_value();
    store->exchange_unsynced_ = has_spare(options.directory);
    summary = *loaded ? summary_of(**loaded) : CheckpointSummary{};
    return store;
}

void LmdbStore::set_watch(FileWatch* watch) {
    watch_ = watch;
    track_files();
}

void LmdbStore::track_files() {
    constexpr std::size_t kRootBytes = 8192;  // the pages that name the newest state
    if (watch_)
        for (const auto* name : {"data.mdb", "head"}) watch_->track(options_.directory / name, kRootBytes);
}

Result<void> LmdbStore::check_files() { return watch_ ? watch_->check(options_.directory) : Result<void>(); }

Result<void> LmdbStore::commit(const CheckpointBatch& batch) {
    if (auto intact = check_files(); !intact) return intact;
    if (watch_) watch_->track(options_.directory / "data.mdb", 0);
    auto committed = write_and_publish(batch);
    track_files();
    if (auto intact = check_files(); !intact) return intact;
    return committed;
}

Result<void> LmdbStore::write_and_publish(const CheckpointBatch& batch) {
    if (auto synced = sync_exchange(); !synced) return synced;
    if (must_discard_)
        if (auto discarded = discard_unpublished(); !discarded) return discarded;
    // The published state is no longer pinned. So as long as the newest one is not published, nothing may be written.
    if (unpublished_) {
        ZABD_ASSERT(meta_.zxid == batch.zxid);
    } else if (auto written = write(batch); !written) {
        if (partial_ && partial_->slices == 0) partial_.reset();
        return written;
    }
    unpublished_ = true;
    track_files();
    if (auto synced = environment_->sync(); !synced) {
        must_discard_ = true;
        return synced;
    }
    if (watch_) watch_->release(options_.directory / "head");
    if (auto intact = check_files(); !intact) return intact;
    if (auto published = environment_->publish(); !published) return published;
    unpublished_ = false;
    published_ = meta_;
    environment_->release_pages();
    return {};
}

Result<void> LmdbStore::discard_unpublished() {
    if (viewed())
        return failure(ErrorKind::kNoSpace,
                       options_.directory.string() + ": cannot write the batch again while a snapshot is being read");
    partial_.reset();
    if (auto restored = environment_->reopen(); !restored) return restored;
    CheckpointMeta nothing;
    nothing.identity = options_.identity;
    meta_ = published_.value_or(nothing);
    present_ = published_.has_value();
    unpublished_ = must_discard_ = false;
    return {};
}

/// After a full disk it continues with the slice that failed.
Result<void> LmdbStore::write(const CheckpointBatch& batch) {
    if (!partial_)
        if (auto begun = begin_batch(batch); !begun) return begun;
    ZABD_ASSERT(partial_->zxid == batch.zxid);
    while (partial_->slices == 0 || partial_->images_written < batch.size()) {
        const auto committed = try_commit(batch);
        if (!committed) return std::unexpected(committed.error());
        if (auto taken = environment_->write_back(); !taken) {
            must_discard_ = true;
            return taken;
        }
        environment_->release_pages();
        if (pause_) pause_(static_cast<double>(partial_->images_written + 1) / static_cast<double>(batch.size() + 1));
        if (auto intact = check_files(); !intact) return intact;
        if (!*committed)
            if (auto grown = grow(0); !grown) return grown;
    }
    slices_of_batches_.push_front(partial_->slices);
    if (slices_of_batches_.size() > kBatchesCountedMax) slices_of_batches_.pop_back();
    partial_.reset();
    present_ = true;
    return {};
}

Result<void> LmdbStore::begin_batch(const CheckpointBatch& batch) {
    const auto page_bytes = reserve_space(batch);
    if (!page_bytes) return std::unexpected(page_bytes.error());
    last_batch_bytes_ = *page_bytes;
    auto pin = environment_->begin(LmdbEnvironment::Access::kRead);  // never read, so the map may move
    if (!pin) return std::unexpected(pin.error());
    partial_ = Partial{.pin = std::move(*pin), .zxid = batch.zxid};
    return {};
}

/// True if a view is open. The environment must not be reopened then, because it keeps the view's pages from being
/// reused.
bool LmdbStore::viewed() {
    std::erase_if(views_, [](const auto& view) { return view.expired(); });
    return !views_.empty();
}

/// Commits the next slice. False: the map is too small. Nothing has changed then.
Result<bool> LmdbStore::try_commit(const CheckpointBatch& batch) {
    auto transaction = environment_->begin(LmdbEnvironment::Access::kWrite);
    if (!transaction) return std::unexpected(transaction.error());
    auto meta = meta_;
    auto written = partial_->images_written;
    int code = write_slice(*environment_, transaction->get(), batch, written, meta);
    if (code == MDB_SUCCESS) code = LmdbEnvironment::commit(std::move(*transaction));
    if (code == MDB_MAP_FULL) return false;
    if (code == MDB_CORRUPTED) return std::unexpected(environment_->error_of(code, "write a batch"));
    if (code != MDB_SUCCESS) {
        // LMDB has undone the slice, unless it failed while writing the page that names the newest state. Then no write
        // transaction can begin any more.
        must_discard_ = !environment_->begin(LmdbEnvironment::Access::kWrite);
        return std::unexpected(environment_->error_of(code, "write a batch"));
    }
    meta_ = meta;
    partial_->images_written = written;
    ++partial_->slices;
    return true;
}

/// Extends the file by what the batch may need, and returns the bytes that the batch may write. So a full disk
/// is usually noticed before the first slice, and snapshots can still be opened.
Result<std::uint64_t> LmdbStore::reserve_space(const CheckpointBatch& batch) {
    std::uint64_t new_bytes = 0;
    std::uint64_t changed = 0;
    for (const auto& image : batch.nodes) {
        new_bytes += stored_bytes(image);
        if (image.id() < meta_.next_node) ++changed;
    }
    for (const auto& acl : batch.acls) new_bytes += acl.encoded_list ? acl.encoded_list->size() : 0;

    std::uint64_t bytes = 0;
    std::uint64_t missing = 0;
    {
        const auto transaction = environment_->begin(LmdbEnvironment::Access::kRead);
        if (!transaction) return std::unexpected(transaction.error());
        const auto space = environment_->space(transaction->get());
        if (!space) return std::unexpected(space.error());
        std::uint64_t pages = kPagesOfAnyBatch + new_bytes * 9 / 8 / space->page_bytes;
        for (const auto database : {Database::kNodes, Database::kData, Database::kSessions, Database::kAcls}) {
            const auto in_use = environment_->pages(transaction->get(), database);
            if (!in_use) return std::unexpected(in_use.error());
            pages += std::min(changed + batch.sessions.size() + batch.acls.size(), *in_use);
        }
        pages += pages / 32;  // each slice copies the branch pages again
        bytes = pages * space->page_bytes;
        missing = (pages - std::min(pages, space->pages_unused)) * space->page_bytes;
    }
    if (missing != 0) {
        if (auto grown = grow(missing); !grown) return std::unexpected(grown.error());
    }
    return bytes;
}

Result<void> LmdbStore::grow(std::uint64_t bytes_more) {
    const auto wanted = environment_->file_bytes() + std::max(bytes_more, growth_bytes());
    const auto target = (wanted + kGrowthMin - 1) / kGrowthMin * kGrowthMin;
    return environment_->extend(target);
}

std::uint64_t LmdbStore::growth_bytes() const {
    return std::clamp(environment_->file_bytes() / 2, kGrowthMin, kGrowthMax);
}

std::uint64_t LmdbStore::size_bytes() const { return environment_->file_bytes(); }

Result<std::unique_ptr<SnapshotSource>> LmdbStore::open_snapshot(Instant now) {
    if (must_discard_ || partial_)
        return failure(ErrorKind::kNoSpace, options_.directory.string() + ": cannot open a snapshot: the disk is full");
    if (auto intact = check_files(); !intact) return std::unexpected(intact.error());
    if (!present_) return nullptr;
    auto view = LmdbView::open(environment_, now);
    if (!view) return std::unexpected(view.error());
    views_.emplace_back(*view);
    return snapshot_of(std::move(*view), meta_);
}

void LmdbStore::end_idle_snapshots(Instant now) {
    for (const auto& view : views_) {
        if (const auto open = view.lock()) open->end_if_idle(now);
    }
}

Result<std::optional<std::uint64_t>> LmdbStore::oldest_reader_lag() {
    auto lag = environment_->oldest_reader_lag();
    if (!lag || !*lag) return lag;
    std::uint64_t batches = 0;
    for (std::uint64_t slices = 0; slices < **lag && batches < slices_of_batches_.size();)
        slices += slices_of_batches_[batches++];
    return batches;
}

Result<void> LmdbStore::exchange_with(std::unique_ptr<LmdbEnvironment> copy) {
    ZABD_ASSERT(settled());
    if (watch_) watch_->release(options_.directory);
    auto exchanged = check_files();
    if (exchanged) exchanged = exchange_with_spare(options_.directory);
    track_files();
    if (!exchanged) return exchanged;
    exchange_unsynced_ = true;
    copy->note_rename(options_.directory);
    environment_ = std::move(copy);
    views_.clear();  // they hold no page of the new file
    return {};
}

Result<void> LmdbStore::sync_exchange() {
    if (!exchange_unsynced_) return {};
    auto synced = real_file_system().sync_directory(options_.directory.parent_path());
    exchange_unsynced_ = !synced;
    return synced;
}

}  // namespace zabd::storage
