#include "storage/checkpoint/lmdb_batch.hpp"

#include "storage/checkpoint/lmdb_guard.hpp"
#include "storage/checkpoint/lmdb_value.hpp"

#include <lmdb.h>
#include <unistd.h>

#include <array>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>

namespace zabd::storage {

namespace {

constexpr std::uint64_t kSliceDirtyBytes = 1536 << 10;
constexpr std::size_t kImagesAhead = 8;

std::uint64_t unsigned_id(SessionId session) { return static_cast<std::uint64_t>(session); }

/// Keeps the first error code; after it, all functions do nothing.
class BatchSlice {
public:
    BatchSlice(const LmdbEnvironment& environment, MDB_txn* transaction, CheckpointMeta& meta)
        : environment_(environment), transaction_(transaction), meta_(meta) {
        for (std::size_t n = 0; n < tables_.size(); ++n) open(tables_[n], static_cast<Database>(n));
    }

    /// Writes in the order of the keys, so that a page changes in one slice only, and a cursor mostly stays on its page.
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

int write_slice(const LmdbEnvironment& environment, MDB_txn* transaction, const CheckpointBatch& batch,
                std::size_t& written, CheckpointMeta& meta) {
    return BatchSlice(environment, transaction, meta).write(batch, written);
}

}  // namespace zabd::storage
