#include "storage/checkpoint/lmdb_scan.hpp"

#include "base/prefetch.hpp"
#include "storage/checkpoint/lmdb_guard.hpp"

#include <lmdb.h>

#include <functional>

namespace zabd::storage {

namespace {

std::string place_in(const LmdbEnvironment& environment, const char* at) {
    const auto map = environment.map();
    const bool inside = !std::less<>()(at, map.data()) && std::less<>()(at, map.data() + map.size());
    return inside ? " at byte " + std::to_string(at - map.data()) : "";
}

bool within(std::string_view map, std::string_view bytes) {
    const auto begin = reinterpret_cast<std::uintptr_t>(map.data());
    const auto at = reinterpret_cast<std::uintptr_t>(bytes.data());
    return at >= begin && at - begin <= map.size() && bytes.size() <= map.size() - (at - begin);
}

/// LMDB fills a page from its end, which the CPU's prefetcher does not predict.
void prefetch_page(const char* at, const char* last) {
    constexpr std::uintptr_t kPage = 4096, kLine = 64;
    const auto address = reinterpret_cast<std::uintptr_t>(at);
    if (address / kPage == reinterpret_cast<std::uintptr_t>(last) / kPage) return;
    for (auto back = kLine; back < address % kPage; back += kLine) prefetch(at - back);
}

/// Returns LMDB's code. `content` stays empty if the record is invalid.
int get_unsealed(const LmdbEnvironment& environment, MDB_txn* transaction, Database database, std::string_view key,
                 MDB_val& value, std::optional<std::string_view>& content) {
    return guarded([&] {
        MDB_val borrowed_key = borrowed(key);
        const int code = mdb_get(transaction, environment.handle(database), &borrowed_key, &value);
        if (code == MDB_SUCCESS && within(environment.map(), view_of(value)))
            content = unsealed(database, key, view_of(value));
        return code;
    });
}

}  // namespace

Result<bool> LmdbScan::next() { return move(MDB_NEXT, {}); }

Result<bool> LmdbScan::seek(std::uint64_t id, MDB_txn* transaction) {
    cursor_.reset();  // it may have crashed
    transaction_ = transaction;
    return move(MDB_SET_RANGE, encode_key(id));
}

Result<bool> LmdbScan::move(int operation, std::string_view to) {
    if (!cursor_) cursor_ = ZABD_TRY(environment_.cursor(transaction_, database_));
    const char* flaw = nullptr;
    const int code = guarded([&] {
        MDB_val key = borrowed(to);
        MDB_val value{};
        const int got = mdb_cursor_get(cursor_.get(), &key, &value, static_cast<MDB_cursor_op>(operation));
        if (got != MDB_SUCCESS) return got;
        prefetch_page(static_cast<const char*>(value.mv_data), at_);
        flaw = set_current(view_of(key), view_of(value));
        return got;
    });
    if (code == MDB_NOTFOUND) return false;
    if (code == MDB_CORRUPTED) flaw = "a page after it cannot be read";
    if (flaw != nullptr) return std::unexpected(corruption(flaw));
    ZABD_TRY(environment_.checked(code, "read"));
    return true;
}

const char* LmdbScan::set_current(std::string_view key, std::string_view value) {
    at_ = value.data();
    if (!within(environment_.map(), key) || !within(environment_.map(), value))
        return "a record extends beyond the file";
    const auto id = decode_key(key);
    if (!id) return "invalid key";
    const auto content = unsealed(database_, key, value);
    if (!content) return "a record fails its checksum";
    if (count_ != 0 && *id <= id_) return "the keys are out of order";
    id_ = *id;
    content_ = *content;
    content_sum_ += weight_of(database_, *id, value);
    dense_bytes_ += dense_bytes_of(value.size());
    ++count_;
    return nullptr;
}

Error LmdbScan::corruption(std::string_view what) const {
    return checkpoint_corruption(environment_.directory(), "database " + std::string(name_of(database_)) +
                                                               place_in(environment_, at_) + ": " + std::string(what));
}

Result<std::optional<std::string>> read_record(const LmdbEnvironment& environment, MDB_txn* transaction,
                                               Database database, std::uint64_t id) {
    const auto encoded = encode_key(id);
    MDB_val value{};
    std::optional<std::string_view> content;
    const int code = get_unsealed(environment, transaction, database, encoded, value, content);
    if (code == MDB_NOTFOUND) return std::nullopt;
    ZABD_TRY(environment.checked(code, "read"));
    if (content) return std::string(*content);
    return std::unexpected(checkpoint_corruption(
        environment.directory(), "database " + std::string(name_of(database)) +
                                     place_in(environment, static_cast<const char*>(value.mv_data)) +
                                     ": the record of id " + std::to_string(id) + " fails its checksum"));
}

Result<std::optional<CheckpointMeta>> read_meta(const LmdbEnvironment& environment, MDB_txn* transaction) {
    MDB_val value{};
    std::optional<std::string_view> content;
    const int code = get_unsealed(environment, transaction, Database::kMeta, kMetaKey, value, content);
    if (code == MDB_NOTFOUND) return std::nullopt;
    ZABD_TRY(environment.checked(code, "read"));
    const auto* at = static_cast<const char*>(value.mv_data);
    if (!content) {
        return std::unexpected(checkpoint_corruption(
            environment.directory(), "its state record" + place_in(environment, at) + " fails its checksum"));
    }
    const auto meta = decode_meta(*content);
    if (!meta || meta->version != kCheckpointVersion) {
        return failure(ErrorKind::kUnsupported, (environment.directory() / "data.mdb").string() +
                                                    ": its format is not " + std::to_string(kCheckpointVersion) +
                                                    ", which this zabd reads: use the version of zabd that wrote it");
    }
    return meta;
}

}  // namespace zabd::storage
