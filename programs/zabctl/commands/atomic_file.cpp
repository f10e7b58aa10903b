#include "programs/zabctl/commands/atomic_file.hpp"

#include "programs/zabctl/command_failure.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <iostream>
#include <utility>

namespace zabd::zabctl {

namespace fs = std::filesystem;

AtomicFile::AtomicFile(std::string name) : name_(std::move(name)), target_(name_) {
    std::error_code unknown;
    const auto status = fs::status(target_, unknown);
    const bool link_to_nothing = !fs::exists(status) && fs::is_symlink(fs::symlink_status(target_, unknown));
    if (link_to_nothing || (fs::exists(status) && !fs::is_regular_file(status))) {
        if (link_to_nothing) file_ = Descriptor(::open(target_.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
        stream_.open(target_, std::ios::binary);
        check();
        return;
    }
    if (fs::exists(status)) {
        if (::access(target_.c_str(), W_OK) != 0) fail(std::strerror(errno));
        target_ = fs::canonical(target_);
    }
    open_temporary(target_.has_parent_path() ? target_.parent_path() : ".");
    copy_mode_of_target();
}

AtomicFile::AtomicFile() : name_("standard output") { open_temporary(fs::temp_directory_path()); }

AtomicFile::~AtomicFile() {
    file_.close();
    std::error_code gone;
    if (!temporary_.empty()) fs::remove(temporary_, gone);
}

void AtomicFile::open_temporary(const fs::path& directory) {
    auto name = (directory / ".zabctl-XXXXXX").string();
    file_ = Descriptor(::mkstemp(name.data()));
    if (!file_.valid()) fail(fmt::format("cannot create a file in {}: {}", directory.string(), std::strerror(errno)));
    temporary_ = name;
    stream_.open(temporary_, std::ios::binary);
    check();
}

/// mkstemp() creates a file that only its owner may access. A mode that lets everybody read is the umask's, not a choice.
void AtomicFile::copy_mode_of_target() const {
    struct ::stat old{};
    if (::stat(target_.c_str(), &old) != 0) return;
    const bool same_owner = ::fchown(file_.get(), old.st_uid, old.st_gid) == 0;
    if (same_owner && (old.st_mode & S_IRWXO) == 0) ::fchmod(file_.get(), old.st_mode & 0770);
}

bool AtomicFile::is_terminal() const {
    std::error_code unknown;
    if (!fs::is_character_file(target_, unknown)) return false;
    const Descriptor device(::open(target_.c_str(), O_WRONLY | O_NOCTTY | O_CLOEXEC));
    return device.valid() && ::isatty(device.get()) == 1;
}

void AtomicFile::check() const {
    if (!stream_) fail(std::strerror(errno));
}

void AtomicFile::commit() {
    stream_.close();
    check();
    if (temporary_.empty()) return;
    if (target_.empty()) {
        std::ifstream whole(temporary_, std::ios::binary);
        if (whole.peek() != std::ifstream::traits_type::eof()) std::cout << whole.rdbuf() << std::flush;
        if (!std::cout) fail(std::strerror(errno));
        return;
    }
    if (::fsync(file_.get()) != 0 || ::rename(temporary_.c_str(), target_.c_str()) != 0) fail(std::strerror(errno));
    temporary_.clear();
}

void AtomicFile::fail(const std::string& why) const {
    throw Failure(kFailed, fmt::format("cannot write {}: {}", name_, why));
}

}  // namespace zabd::zabctl
