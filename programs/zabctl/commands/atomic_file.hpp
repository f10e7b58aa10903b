// Creates or replaces a file atomically: writes a temporary file in the same directory and renames it on commit(). If
// anything fails or is interrupted before that, an existing file is not changed.
//
// - The file is private. If it replaces one, it gets that one's owner, and its mode unless that is open to everybody.
// - A symbolic link stays, and its target is replaced.
// - A target that is not a regular file, such as /dev/stdout or a pipe, is written directly.
//
// Errors    Failure (kFailed) that names the file.
#pragma once

#include "base/system/descriptor.hpp"

#include <filesystem>
#include <fstream>
#include <string>

namespace zabd::zabctl {

class AtomicFile {
public:
    explicit AtomicFile(std::string name);
    /// Collects the output in a temporary file and copies it to standard output on commit().
    AtomicFile();
    ~AtomicFile();
    AtomicFile(const AtomicFile&) = delete;
    AtomicFile& operator=(const AtomicFile&) = delete;

    [[nodiscard]] std::ostream& stream() { return stream_; }
    [[nodiscard]] bool is_terminal() const;
    /// What is written cannot be taken back.
    [[nodiscard]] bool is_direct() const { return temporary_.empty(); }
    /// Throws if a write has failed.
    void check() const;
    /// Syncs the temporary file to disk, then renames it to its target.
    void commit();

private:
    void open_temporary(const std::filesystem::path& directory);
    void copy_mode_of_target() const;
    [[noreturn]] void fail(const std::string& why) const;

    std::string name_;                 // as given, for error messages
    std::filesystem::path target_;     // empty: standard output
    std::filesystem::path temporary_;  // empty: the target is written directly
    Descriptor file_;                  // the one that this object has created
    std::ofstream stream_;
};

}  // namespace zabd::zabctl
