// Puts a base or a log into a directory. It gets its name only after it was synced, read back and checked.
//
// The file's mode is 0600, because it has all data and ACLs.
//
// Errors    those of the disk and of FileReader. An unfinished file is removed.
#pragma once

#include "base/result.hpp"
#include "storage/backup/format.hpp"
#include "storage/disk/file.hpp"

#include <memory>

namespace zabd::backup {

class NewFile {
public:
    /// `temporary`: in the directory, and used by no other writer.
    NewFile(storage::FileSystem& files, std::filesystem::path temporary)
        : files_(files), temporary_(std::move(temporary)) {}
    ~NewFile();
    NewFile(const NewFile&) = delete;
    NewFile& operator=(const NewFile&) = delete;

    Result<void> add(std::string_view bytes);
    /// On return the file is durable under Name::of() its header.
    Result<Header> finish();

    [[nodiscard]] std::uint64_t size() const { return size_; }

private:
    storage::FileSystem& files_;
    std::filesystem::path temporary_;
    std::unique_ptr<storage::File> file_;  // while it has the temporary name
    std::uint64_t size_ = 0;
    std::uint64_t size_synced_ = 0;
};

}  // namespace zabd::backup
