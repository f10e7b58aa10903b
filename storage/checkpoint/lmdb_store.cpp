#include "storage/checkpoint/lmdb_store.hpp"

#include "base/assert.hpp"
#include "storage/checkpoint/format.hpp"
#include "storage/checkpoint/lmdb_environment.hpp"
#include "storage/checkpoint/lmdb_guard.hpp"
#include "storage/checkpoint/lmdb_loading.hpp"
#include "storage/checkpoint/lmdb_snapshot.hpp"
#include "storage/checkpoint/pending_images.hpp"
#include "storage/checkpoint/spare_directory.hpp"
#include "storage/disk/file_watch.hpp"

#include <lmdb.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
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

constexpr std::uint64_t kSliceDirtyBytes = 1536 << 10;
constexpr std::size_t kImagesAhead = 8;

std::uint64_t unsigned_id(SessionId session) { return static_cast<std::uint64_t>(session); }

/// Writes a slice of a batch into an LMDB transaction. The last slice has the meta record, with the zxid up to which
/// the after-images are complete.
///
/// Bounds    LMDB keeps each changed page in memory until the commit. So a slice ends at about 1.5 MiB of them.
/// Errors    LMDB's code. After an error the transaction must be aborted.
///           The first error code is kept, and all later calls do nothing.
class BatchSlice {
public:
    BatchSlice(const LmdbEnvironment& environment, MDB_txn* transaction, CheckpointMeta& meta)
        : environment_(environment), transaction_(transaction), meta_(meta) {
        for (std::size_t n = 0; n < tables_.size(); ++n) open(tables_[n], static_cast<Database>(n));
    }

    /// Begins after the first `written` images of the batch, and updates `written` and the meta record.
    /// Writes in the order of the keys, so that a page changes in one slice only, and a cursor mostly stays on its
    /// page.
    int write(const CheckpointBatch& batch, std::size_t& written) {
        const auto nodes = batch.nodes.size();
        for (; written < batch.size() && dirty_bytes_ < kSliceDirtyBytes && code_ == MDB_SUCCESS; ++written) {
            if (written + kImagesAhead < nodes) batch.nodes[written + kImagesAhead].prefetch();
            if (written < nodes) {
                write_node(batch.nodes[written]);
                write_data(batch.nodes[written]);
            } else if (written < nodes + batch.sessions.size()) {
                write_session(batch.sessions[written - nodes]);
            } else {
                write_acl(batch.acls[written - nodes - batch.sessions.size()]);
            }
        }
        if (written == batch.size()) write_meta(batch);
        return code_;
    }

private:
    struct Table {
        Database database{};
        LmdbCursor cursor;
        std::uint64_t last_id = 0;  // no higher id is stored
    };

    void open(Table& table, Database database) {
        table.database = database;
        auto cursor = environment_.cursor(transaction_, database);
        if (!cursor) return fail(MDB_BAD_TXN);
        table.cursor = std::move(*cursor);
        MDB_val key{};
        MDB_val value{};
        const int code = guarded([&] {
            const int got = mdb_cursor_get(table.cursor.get(), &key, &value, MDB_LAST);
            if (got == MDB_SUCCESS) table.last_id = decode_key(view_of(key)).value_or(0);
            return got;
        });
        if (code != MDB_NOTFOUND) fail(code);
    }

    void write_node(const PackedNode& image) {
        const auto id = std::to_underlying(image.id());
        if (image.deleted()) return erase(table(Database::kNodes), id);
        encode_node(image.record(), content_);
        put(table(Database::kNodes), id, content_);
    }

    void write_data(const PackedNode& image) {
        const auto id = std::to_underlying(image.id());
        if (image.deleted() || (image.data_changed() && image.data().null())) return erase(table(Database::kData), id);
        if (image.data_changed()) put(table(Database::kData), id, image.data().view());
    }

    void write_session(const SessionImage& image) {
        const auto id = unsigned_id(image.session);
        if (unsigned_id(meta_.highest_session) < id) meta_.highest_session = image.session;
        if (!image.timeout_ms) return erase(table(Database::kSessions), id);
        encode_timeout(*image.timeout_ms, content_);
        put(table(Database::kSessions), id, content_);
    }

    void write_acl(const AclImage& image) {
        const auto id = std::to_underlying(image.id);
        if (!image.encoded_list) return erase(table(Database::kAcls), id);
        put(table(Database::kAcls), id, *image.encoded_list);
    }

    void write_meta(const CheckpointBatch& batch) {
        meta_.zxid = batch.zxid;
        meta_.digest = batch.digest;
        meta_.next_node = batch.next_node;
        meta_.node_count = count(Database::kNodes);
        meta_.data_count = count(Database::kData);
        meta_.session_count = count(Database::kSessions);
        meta_.acl_count = count(Database::kAcls);
        encode_meta(meta_, content_);
        seal(Database::kMeta, kMetaKey, content_, value_);
        store(table(Database::kMeta), kMetaKey, 0);
    }

    void put(Table& table, std::uint64_t id, std::string_view content) {
        const auto key = encode_key(id);
        const bool beyond = id > table.last_id;
        const bool exists = !beyond && subtract_stored(table, id, key);
        seal(table.database, key, content, value_);
        meta_.content_sum += weight_of(table.database, id, value_);
        meta_.dense_bytes += dense_bytes_of(value_.size());
        // A record after all others can be appended without a search, and then fills its page completely.
        store(table, key, beyond ? MDB_APPEND : exists ? MDB_CURRENT : 0);
        if (beyond) table.last_id = id;
        dirty_bytes_ += dense_bytes_of(value_.size()) + (beyond || exists ? 0 : page_bytes_);
    }

    void store(Table& table, std::string_view key, unsigned flags) {
        if (code_ != MDB_SUCCESS) return;
        auto borrowed_key = borrowed(key);
        auto borrowed_value = borrowed(value_);
        fail(guarded([&] { return mdb_cursor_put(table.cursor.get(), &borrowed_key, &borrowed_value, flags); }));
    }

    void erase(Table& table, std::uint64_t id) {
        // A record created and deleted between two batches was never stored.
        if (id > table.last_id || !subtract_stored(table, id, encode_key(id))) return;
        fail(guarded([&] { return mdb_cursor_del(table.cursor.get(), 0); }));
    }

    /// Subtracts the record stored under this key from the sums. The cursor then stands on it. False if there is
    /// none.
    bool subtract_stored(Table& table, std::uint64_t id, std::string_view key) {
        if (code_ != MDB_SUCCESS) return false;
        auto borrowed_key = borrowed(key);
        MDB_val value{};
        const int code = guarded([&] {
            const int got = mdb_cursor_get(table.cursor.get(), &borrowed_key, &value, MDB_SET);
            if (got != MDB_SUCCESS) return got;
            meta_.content_sum -= weight_of(table.database, id, view_of(value));
            meta_.dense_bytes -= dense_bytes_of(value.mv_size);
            return got;
        });
        if (code == MDB_NOTFOUND) return false;
        fail(code);
        if (is_mapped(value.mv_data)) dirty_bytes_ += page_bytes_;
        return code == MDB_SUCCESS;
    }

    /// False for a page that this transaction has changed already.
    [[nodiscard]] bool is_mapped(const void* at) const {
        const auto map = environment_.map();
        return !std::less<>()(at, map.data()) && std::less<>()(at, map.data() + map.size());
    }

    std::uint64_t count(Database database) {
        if (code_ != MDB_SUCCESS) return 0;
        const auto entries = environment_.entries(transaction_, database);
        if (!entries) fail(MDB_BAD_TXN);
        return entries.value_or(0);
    }

    Table& table(Database database) { return tables_[static_cast<std::size_t>(database)]; }
    void fail(int code) {
        if (code_ == MDB_SUCCESS) code_ = code;
    }

    const LmdbEnvironment& environment_;
    MDB_txn* transaction_;
    CheckpointMeta& meta_;
    std::array<Table, kDatabaseNames.size()> tables_;
    int code_ = MDB_SUCCESS;
    const std::uint64_t page_bytes_ = static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
    std::uint64_t dirty_bytes_ = 0;  // without branch pages, splits and merges, which may double it
    std::string content_;
    std::string value_;
};

}  // namespace

LmdbStore::LmdbStore(LmdbStoreOptions options, std::unique_ptr<LmdbEnvironment> environment)
    : options_(std::move(options)), environment_(std::move(environment)) {}
LmdbStore::~LmdbStore() = default;

Result<std::unique_ptr<LmdbStore>> LmdbStore::open(const LmdbStoreOptions& options, const CheckpointVisitor& visitor,
                                                   CheckpointSummary& summary) {
    auto environment = ZABD_TRY(LmdbEnvironment::open(options.directory, options.bytes_initial));
    const auto loaded = ZABD_TRY(load_checkpoint(*environment, options.identity, visitor));
    environment->release_pages();

    std::unique_ptr<LmdbStore> store(new LmdbStore(options, std::move(environment)));
    store->meta_.identity = options.identity;
    if (loaded) store->meta_ = *loaded;
    store->published_ = loaded;
    store->present_ = loaded.has_value();
    store->exchange_unsynced_ = ZABD_TRY(real_file_system().exists(spare_of(options.directory)));
    summary = loaded ? summary_of(*loaded) : CheckpointSummary{};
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
    ZABD_TRY(check_files());
    if (watch_) watch_->track(options_.directory / "data.mdb", 0);
    auto committed = write_and_publish(batch);
    track_files();
    ZABD_TRY(check_files());
    return committed;
}

Result<void> LmdbStore::write_and_publish(const CheckpointBatch& batch) {
    ZABD_TRY(sync_exchange());
    if (must_discard_) ZABD_TRY(discard_unpublished());
    // The published state is no longer pinned. So as long as the newest one is not published, nothing may be written.
    if (unpublished_) {
        ZABD_ASSERT(meta_.zxid == batch.zxid);
    } else if (auto written = write(batch); !written) {
        if (partial_ && partial_->slices == 0) partial_.reset();
        return written;
    }
    ZABD_ASSERT(meta_.zxid == batch.zxid && !partial_ && !must_discard_);  // only a complete batch is published
    unpublished_ = true;
    track_files();
    if (auto synced = environment_->sync(); !synced) {
        must_discard_ = true;
        return synced;
    }
    if (watch_) watch_->release(options_.directory / "head");
    ZABD_TRY(check_files());
    ZABD_TRY(environment_->publish());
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
    ZABD_TRY(environment_->reopen());
    CheckpointMeta nothing;
    nothing.identity = options_.identity;
    meta_ = published_.value_or(nothing);
    present_ = published_.has_value();
    unpublished_ = must_discard_ = false;
    return {};
}

/// After a full disk it continues with the slice that failed.
Result<void> LmdbStore::write(const CheckpointBatch& batch) {
    if (!partial_) ZABD_TRY(begin_batch(batch));
    ZABD_ASSERT(partial_->zxid == batch.zxid);
    while (partial_->slices == 0 || partial_->images_written < batch.size()) {
        const bool committed = ZABD_TRY(try_commit(batch));
        if (auto taken = environment_->write_back(); !taken) {
            must_discard_ = true;
            return taken;
        }
        environment_->release_pages();
        if (pause_) pause_(static_cast<double>(partial_->images_written + 1) / static_cast<double>(batch.size() + 1));
        ZABD_TRY(check_files());
        if (!committed) ZABD_TRY(grow(0));
    }
    slices_of_batches_.push_front(partial_->slices);
    if (slices_of_batches_.size() > kBatchesCountedMax) slices_of_batches_.pop_back();
    partial_.reset();
    present_ = true;
    return {};
}

Result<void> LmdbStore::begin_batch(const CheckpointBatch& batch) {
    last_batch_bytes_ = ZABD_TRY(reserve_space(batch));
    auto pin = ZABD_TRY(environment_->begin(LmdbEnvironment::Access::kRead));  // never read, so the map may move
    partial_ = Partial{.pin = std::move(pin), .zxid = batch.zxid};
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
    auto transaction = ZABD_TRY(environment_->begin(LmdbEnvironment::Access::kWrite));
    auto meta = meta_;
    auto written = partial_->images_written;
    int code = BatchSlice(*environment_, transaction.get(), meta).write(batch, written);
    if (code == MDB_SUCCESS) code = LmdbEnvironment::commit(std::move(transaction));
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
        const auto transaction = ZABD_TRY(environment_->begin(LmdbEnvironment::Access::kRead));
        const auto space = ZABD_TRY(environment_->space(transaction.get()));
        std::uint64_t pages = kPagesOfAnyBatch + new_bytes * 9 / 8 / space.page_bytes;
        for (const auto database : {Database::kNodes, Database::kData, Database::kSessions, Database::kAcls}) {
            const auto in_use = ZABD_TRY(environment_->pages(transaction.get(), database));
            pages += std::min(changed + batch.sessions.size() + batch.acls.size(), in_use);
        }
        pages += pages / 32;  // each slice copies the branch pages again
        bytes = pages * space.page_bytes;
        missing = (pages - std::min(pages, space.pages_unused)) * space.page_bytes;
    }
    if (missing != 0) ZABD_TRY(grow(missing));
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
    ZABD_TRY(check_files());
    if (!present_) return nullptr;
    auto view = ZABD_TRY(LmdbView::open(environment_, now));
    views_.emplace_back(view);
    return snapshot_of(std::move(view), meta_);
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
