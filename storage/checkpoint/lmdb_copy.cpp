#include "storage/checkpoint/lmdb_copy.hpp"

#include "storage/checkpoint/lmdb_guard.hpp"
#include "storage/checkpoint/lmdb_scan.hpp"

#include <lmdb.h>

#include <algorithm>
#include <iterator>
#include <limits>
#include <string>
#include <utility>

namespace zabd::storage {

namespace {

constexpr std::uint64_t kCopySliceBytes = 512 << 10;
constexpr std::uint64_t kStaleRecordBytes = 1 << 10;  // its share of a page that must be written again, at a guess
constexpr std::uint64_t kCopyGrowthMin = 1 << 20;
constexpr std::uint64_t kCopyGrowthMax = 64 << 20;

}  // namespace

/// One write transaction of the copy. It works on its own notes, so that an aborted slice leaves no trace.
class LmdbCopy::Slice {
public:
    Slice(LmdbCopy& copy, const LmdbEnvironment& source, MDB_txn* reading, LmdbTransaction writing)
        : copy_(copy), source_(source), reading_(reading), writing_(std::move(writing)) {}

    Result<void> fill() {
        for (const auto copy_records : {&Slice::append_new, &Slice::refresh_stale}) {
            for (std::size_t n = 0; n < done_.size() && has_capacity(); ++n)
                ZABD_TRY((this->*copy_records)(copy_.tables_[n], done_[n]));
        }
        return {};
    }

    /// After fill(): nothing is left to copy.
    [[nodiscard]] bool has_capacity() const { return code_ == MDB_SUCCESS && bytes_ < kCopySliceBytes; }

    /// Returns LMDB's code, also that of an earlier write.
    int commit() {
        if (code_ == MDB_SUCCESS) code_ = LmdbEnvironment::commit(std::move(writing_));
        writing_.reset();
        if (code_ != MDB_SUCCESS) return code_;
        copy_.content_sum_ += content_sum_;
        for (std::size_t n = 0; n < done_.size(); ++n) {
            auto& table = copy_.tables_[n];
            if (done_[n].last_id) table.last_id = done_[n].last_id;
            table.stale_ids.erase(table.stale_ids.begin(), table.stale_ids.begin() + done_[n].refreshed);
        }
        return MDB_SUCCESS;
    }

private:
    struct Done {
        std::optional<std::uint64_t> last_id;
        std::ptrdiff_t refreshed = 0;
    };

    Result<void> append_new(const Table& table, Done& done) {
        if (table.last_id == std::numeric_limits<std::uint64_t>::max()) return {};
        LmdbScan scan(source_, reading_, table.database);
        for (auto there = scan.seek(table.last_id ? *table.last_id + 1 : 0, reading_);; there = scan.next()) {
            if (!there) return std::unexpected(there.error());
            if (!*there || !has_capacity()) return {};
            scan.read([&](std::string_view content) { put(table.database, scan.id(), content, MDB_APPEND); });
            done.last_id = scan.id();
        }
    }

    Result<void> refresh_stale(const Table& table, Done& done) {
        for (; done.refreshed < std::ssize(table.stale_ids) && has_capacity(); ++done.refreshed) {
            const auto id = table.stale_ids[done.refreshed];
            const auto content = ZABD_TRY(read_record(source_, reading_, table.database, id));
            const bool copied_before = subtract_copied(table.database, id);
            if (content) put(table.database, id, *content, 0);
            if (!content && copied_before) erase(table.database, id);
            bytes_ += kStaleRecordBytes;
        }
        return {};
    }

    /// False: the copy has no such record.
    bool subtract_copied(Database database, std::uint64_t id) {
        const auto key = encode_key(id);
        bool found = false;
        call([&] {
            MDB_val borrowed_key = borrowed(key);
            MDB_val value{};
            const int code = mdb_get(writing_.get(), copy_.target_->handle(database), &borrowed_key, &value);
            found = code == MDB_SUCCESS;
            if (found) content_sum_ -= weight_of(database, id, view_of(value));
            return code == MDB_NOTFOUND ? MDB_SUCCESS : code;
        });
        return found;
    }

    void put(Database database, std::uint64_t id, std::string_view content, unsigned flags) {
        const auto key = encode_key(id);
        seal(database, key, content, value_);
        content_sum_ += weight_of(database, id, value_);
        bytes_ += dense_bytes_of(value_.size());
        auto borrowed_key = borrowed(key);
        auto value = borrowed(value_);
        call([&] { return mdb_put(writing_.get(), copy_.target_->handle(database), &borrowed_key, &value, flags); });
    }

    void erase(Database database, std::uint64_t id) {
        const auto key = encode_key(id);
        auto borrowed_key = borrowed(key);
        call([&] { return mdb_del(writing_.get(), copy_.target_->handle(database), &borrowed_key, nullptr); });
    }

    void call(const auto& function) {
        if (code_ == MDB_SUCCESS) code_ = guarded(function);
    }

    LmdbCopy& copy_;
    const LmdbEnvironment& source_;
    MDB_txn* reading_;
    LmdbTransaction writing_;
    std::array<Done, std::tuple_size_v<decltype(tables_)>> done_{};
    std::uint64_t content_sum_ = 0;  // what this slice adds
    std::uint64_t bytes_ = 0;
    int code_ = MDB_SUCCESS;  // the first error of the copy's file
    std::string value_;
};

Result<LmdbCopy> LmdbCopy::open(const std::filesystem::path& directory) {
    auto target = ZABD_TRY(LmdbEnvironment::open(directory, kCopyGrowthMin));
    return LmdbCopy(std::move(target));
}

void LmdbCopy::note_batch(const CheckpointBatch& batch) {
    std::vector<std::uint64_t> nodes, data, sessions, acls;
    for (const auto& image : batch.nodes) {
        nodes.push_back(std::to_underlying(image.id()));
        if (image.deleted() || image.data_changed()) data.push_back(nodes.back());
    }
    for (const auto& image : batch.sessions) sessions.push_back(static_cast<std::uint64_t>(image.session));
    for (const auto& image : batch.acls) acls.push_back(std::to_underlying(image.id));
    note_changes(Database::kNodes, nodes);
    note_changes(Database::kData, data);
    note_changes(Database::kSessions, sessions);
    note_changes(Database::kAcls, acls);
}

void LmdbCopy::note_changes(Database database, const std::vector<std::uint64_t>& ids) {
    auto& table = *std::ranges::find(tables_, database, &Table::database);
    if (!table.last_id) return;
    std::deque<std::uint64_t> merged;
    std::set_union(table.stale_ids.begin(), table.stale_ids.end(), ids.begin(),
                   std::ranges::upper_bound(ids, *table.last_id), std::back_inserter(merged));
    table.stale_ids = std::move(merged);
}

Result<bool> LmdbCopy::copy_slice(LmdbEnvironment& source) {
    const auto reading = ZABD_TRY(source.begin(LmdbEnvironment::Access::kRead));
    auto writing = ZABD_TRY(target_->begin(LmdbEnvironment::Access::kWrite));
    Slice slice(*this, source, reading.get(), std::move(writing));
    ZABD_TRY(slice.fill());
    const int code = slice.commit();
    source.release_pages();
    target_->release_pages();
    auto written = code == MDB_MAP_FULL ? grow() : target_->checked(code, "write a copy");
    if (written) written = target_->write_back();
    if (!written) return std::unexpected(written.error());
    return slice.has_capacity();
}

Result<std::unique_ptr<LmdbEnvironment>> LmdbCopy::finish(const CheckpointMeta& meta) && {
    ZABD_TRY(check_against(meta));
    for (;;) {
        const bool written = ZABD_TRY(write_meta(meta));
        if (written) break;
        ZABD_TRY(grow());
    }
    ZABD_TRY(target_->sync());
    ZABD_TRY(target_->publish());
    return std::move(target_);
}

Result<void> LmdbCopy::check_against(const CheckpointMeta& meta) {
    const auto transaction = ZABD_TRY(target_->begin(LmdbEnvironment::Access::kRead));
    bool same = content_sum_ == meta.content_sum;
    for (const auto& [database, count] : {std::pair(Database::kNodes, meta.node_count),
                                          {Database::kData, meta.data_count},
                                          {Database::kSessions, meta.session_count},
                                          {Database::kAcls, meta.acl_count}}) {
        const auto entries = ZABD_TRY(target_->entries(transaction.get(), database));
        same = same && entries == count;
    }
    if (same) return {};
    return failure(ErrorKind::kCorrupt, target_->directory().string() +
                                            ": the copy's record counts or checksum differ from the checkpoint's");
}

Result<bool> LmdbCopy::write_meta(const CheckpointMeta& meta) {
    auto transaction = ZABD_TRY(target_->begin(LmdbEnvironment::Access::kWrite));
    std::string content, sealed;
    encode_meta(meta, content);
    seal(Database::kMeta, kMetaKey, content, sealed);
    auto key = borrowed(kMetaKey);
    auto value = borrowed(sealed);
    int code = guarded([&] { return mdb_put(transaction.get(), target_->handle(Database::kMeta), &key, &value, 0); });
    if (code == MDB_SUCCESS) code = LmdbEnvironment::commit(std::move(transaction));
    if (code == MDB_SUCCESS || code == MDB_MAP_FULL) return code == MDB_SUCCESS;
    return std::unexpected(target_->error_of(code, "write a copy"));
}

/// In smaller steps than the checkpoint grows, so that the copy ends with little unused space.
Result<void> LmdbCopy::grow() {
    const auto bytes = target_->file_bytes();
    const auto more = std::clamp(bytes / 8, kCopyGrowthMin, kCopyGrowthMax);
    return target_->extend(bytes + more / kCopyGrowthMin * kCopyGrowthMin);
}

}  // namespace zabd::storage
