// A new directory that only this user can enter. It is removed with the object.
#pragma once

#include "storage/disk/file.hpp"

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <memory>
#include <string>
#include <utility>

namespace zabd::backup {

class TemporaryDirectory {
public:
    /// `parent` empty: TMPDIR.
    static Result<std::unique_ptr<TemporaryDirectory>> create(std::filesystem::path parent = {}) {
        std::error_code error;
        if (parent.empty()) parent = std::filesystem::temp_directory_path(error);
        if (error) return std::unexpected(storage::system_error(error.value(), "TMPDIR", "use it"));
        auto name = std::filesystem::absolute(parent / "zabd-XXXXXX", error).string();
        if (::mkdtemp(name.data()) == nullptr)
            return std::unexpected(storage::system_error(errno, parent, "create a temporary directory"));
        return std::unique_ptr<TemporaryDirectory>(new TemporaryDirectory(name));
    }
    ~TemporaryDirectory() { (void)storage::real_file_system().remove_tree(path_); }
    TemporaryDirectory(const TemporaryDirectory&) = delete;
    TemporaryDirectory& operator=(const TemporaryDirectory&) = delete;

    [[nodiscard]] const std::filesystem::path& path() const { return path_; }

private:
    explicit TemporaryDirectory(std::filesystem::path path) : path_(std::move(path)) {}

    std::filesystem::path path_;
};

}  // namespace zabd::backup
