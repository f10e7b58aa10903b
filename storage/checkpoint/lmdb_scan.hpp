// Reads one database of the checkpoint in the order of its keys, and checks each record before it is used.
//
// Use       A record stays in the map only while its transaction is open and the scan stands on it. So read() returns
//           its content by value; a result that points into the map does not compile.
// Errors    ErrorKind::kCorrupt with the byte of the file at which the record begins.
#pragma once

#include "base/result.hpp"
#include "storage/checkpoint/format.hpp"
#include "storage/checkpoint/lmdb_environment.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>

namespace zabd::storage {

template <class T>
concept OwnsItsBytes = !std::is_reference_v<T> && !std::is_pointer_v<T> && !std::is_same_v<T, std::string_view> &&
                       !std::is_same_v<T, std::optional<std::string_view>>;

class LmdbScan {
public:
    /// `environment` and `transaction` must outlive the scan.
    LmdbScan(const LmdbEnvironment& environment, MDB_txn* transaction, Database database)
        : environment_(environment), transaction_(transaction), database_(database) {}
    LmdbScan(const LmdbScan&) = delete;
    LmdbScan& operator=(const LmdbScan&) = delete;

    /// Moves to the next record. False: there is none.
    Result<bool> next();
    /// Moves to the first record with this id or a higher one, which must be ahead. After an error it needs a new
    /// transaction on the same state: LMDB refuses all calls in one that has met corruption.
    Result<bool> seek(std::uint64_t id, MDB_txn* transaction);

    // The functions below refer to the current record.
    [[nodiscard]] std::uint64_t id() const { return id_; }
    template <class Decode>
    [[nodiscard]] auto read(Decode&& decode) const
        requires OwnsItsBytes<std::invoke_result_t<Decode, std::string_view>>
    {
        return decode(content_);
    }
    [[nodiscard]] Error corruption(std::string_view what) const;

    /// Sum of weight_of() over all records so far.
    [[nodiscard]] std::uint64_t content_sum() const { return content_sum_; }
    /// Sum of dense_bytes_of() over all records so far.
    [[nodiscard]] std::uint64_t dense_bytes() const { return dense_bytes_; }
    [[nodiscard]] std::uint64_t count() const { return count_; }

private:
    Result<bool> move(int operation, std::string_view to);
    /// Makes it the current record, or returns what is wrong with it.
    const char* set_current(std::string_view key, std::string_view value);

    const LmdbEnvironment& environment_;
    MDB_txn* transaction_;
    Database database_;
    LmdbCursor cursor_;
    std::uint64_t id_ = 0;
    std::string_view content_;
    const char* at_ = nullptr;  // address of the value
    std::uint64_t content_sum_ = 0;
    std::uint64_t dense_bytes_ = 0;
    std::uint64_t count_ = 0;
};

/// The content of one record, with its checksum verified; nullopt if there is none.
Result<std::optional<std::string>> read_record(const LmdbEnvironment& environment, MDB_txn* transaction,
                                               Database database, std::uint64_t id);

/// The record of Database::kMeta; nullopt if there is none.
Result<std::optional<CheckpointMeta>> read_meta(const LmdbEnvironment& environment, MDB_txn* transaction);

}  // namespace zabd::storage
