// Reads objects through `rclone cat`, so that nothing decrypted touches a disk. Both ways retry, and on S3 send one GET
// for each object.
#pragma once

#include "storage/backup/store/rclone.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

namespace zabd::backup {

/// One object of any size. After an error it resumes where it was.
class Download {
public:
    /// It ends after `bytes_max`. An object that is missing may also seem empty.
    Download(Rclone& rclone, std::string name, std::optional<std::uint64_t> bytes_max = {})
        : rclone_(rclone), name_(std::move(name)), bytes_max_(bytes_max) {}

    /// Replaces `into` with the next `count` bytes, or fewer at the end or at an error.
    Diagnosed<void> read(std::size_t count, std::string& into);

private:
    Diagnosed<void> append(std::size_t count, std::string& into);
    Diagnosed<void> read_encrypted_bytes();

    Rclone& rclone_;
    std::string name_;
    std::optional<std::uint64_t> bytes_max_;
    std::uint64_t offset_ = 0;
    std::unique_ptr<Rclone::Run> run_;
};

using ObjectSizes = std::map<std::string, std::size_t>;
using Downloads = std::map<std::string, Diagnosed<std::shared_ptr<const std::string>>>;

/// Many small objects, with a few processes. Use Download for one that the result lacks, which also shows its error.
[[nodiscard]] Downloads download_all(const Rclone& rclone, const ObjectSizes& objects);

/// Asks for an object that does not exist. If the store says so, then it works, and an earlier error was an object's.
Diagnosed<void> check_answers(Rclone& rclone);

}  // namespace zabd::backup
