// Opens the store that a user has named.
//
// Format    A path; `-` for standard input or output; or an address of remote_address.hpp.
// Errors    Opening does no I/O that can fail. A wrong address gives ErrorKind::kBadConfig at the first use.
#pragma once

#include "storage/backup/store/store.hpp"

#include <atomic>
#include <filesystem>
#include <memory>
#include <string>

namespace zabd::backup {

/// For all kinds but a directory.
struct StoreOptions {
    std::filesystem::path staging{};
    std::filesystem::path environment_file{};  // see environment_with()
    const std::atomic<bool>* stopping = nullptr;
    /// No earlier put() can have used the names. So it need not know that they are free, which S3 tells only those who
    /// may list.
    bool has_new_names = false;
};

/// Whether open_store() takes `place` as a path.
[[nodiscard]] bool is_local_place(const std::string& place);
[[nodiscard]] std::unique_ptr<Store> open_store(const std::string& place, const StoreOptions& options = {});

/// A shell runs `command` for each file, in `options.staging`. %p and %f become the file's name, which must need no
/// quotes, and %% becomes %. A pipeline fails if any of its programs does. Errors do not show the command.
[[nodiscard]] std::unique_ptr<Store> open_command_store(std::string command, StoreOptions options);
[[nodiscard]] std::unique_ptr<Store> open_rclone_store(const std::string& address, const StoreOptions& options);

/// Whether rclone is installed, and can do what the address and the variables ask for. It sends no request. The error
/// names the version that can.
Result<void> check_rclone(const std::string& address, const StoreOptions& options);
/// After check_rclone(), lists the store, decrypts one of its newest files, and writes, reads and removes a small object.
/// It needs no local directory. That object stays if deleting is forbidden, and no listing shows it.
Result<void> prove_store(const std::string& address, const StoreOptions& options);

}  // namespace zabd::backup
