// Writes a base or a log for Store::put(). It gets its name only after it was synced, read back and checked.
//
// The file's mode is 0600, because it has all data and ACLs.
//
// Errors    those of the disk and of FileReader. An unfinished file is removed.
#pragma once

#include "base/result.hpp"
#include "storage/backup/format.hpp"
#include "storage/backup/store/store.hpp"
#include "storage/disk/file.hpp"
#include "storage/disk/gzip.hpp"

#include <memory>
#include <optional>

namespace zabd::backup {

/// The name that a new file gets in this store.
[[nodiscard]] std::string stored_name(const Name& name, const StoreTraits& store);

class NewFile {
public:
    /// `temporary`: a name that no other writer uses.
    NewFile(storage::FileSystem& files, StoreTraits store, const std::string& temporary);
    ~NewFile();
    NewFile(const NewFile&) = delete;
    NewFile& operator=(const NewFile&) = delete;

    Result<void> add(std::string_view bytes);
    /// On return the file is durable in the staging directory, under its stored_name().
    Result<Header> finish();

    [[nodiscard]] std::uint64_t size() const { return size_; }

private:
    Result<void> write(std::string_view bytes);

    storage::FileSystem& files_;
    StoreTraits store_;
    std::optional<storage::GzipEncoder> gzip_;
    std::filesystem::path temporary_;
    std::unique_ptr<storage::File> file_;  // while it has the temporary name
    std::uint64_t size_ = 0;
    std::uint64_t size_synced_ = 0;
};

}  // namespace zabd::backup
