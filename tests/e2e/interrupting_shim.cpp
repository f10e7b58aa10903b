// To be preloaded into a program. It counts the calls that change a disk below the path in ZABD_INTERRUPT_BELOW. Before
// the one with the number in ZABD_INTERRUPT_AT it creates the file ZABD_INTERRUPT_MARK, and then does what
// ZABD_INTERRUPT_BY says: "kill" ends the process, "space" makes the disk full for as long as that file exists.
#include "tests/e2e/shim.hpp"

#include <fcntl.h>
#include <signal.h>
#include <sys/uio.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <cstdlib>
#include <string>
#include <string_view>

namespace {

using zabd::shim::next_of;
using zabd::shim::path_of;

std::string_view variable(const char* name) {
    const char* value = std::getenv(name);
    return value != nullptr ? value : "";
}

/// Counts the call. True: the disk is full, and errno says so.
bool finds_no_space(std::string_view path) {
    static std::atomic<long> calls{0};
    const auto below = variable("ZABD_INTERRUPT_BELOW"), mark = variable("ZABD_INTERRUPT_MARK");
    if (below.empty() || !path.starts_with(below)) return false;
    const int errno_before = errno;
    if (++calls == std::atol(variable("ZABD_INTERRUPT_AT").data())) {
        ::close(::open(mark.data(), O_CREAT | O_WRONLY | O_CLOEXEC, 0600));
        if (variable("ZABD_INTERRUPT_BY") == "kill") ::kill(::getpid(), SIGKILL);
    }
    const bool full = ::access(mark.data(), F_OK) == 0;
    errno = full ? ENOSPC : errno_before;
    return full;
}

}  // namespace

extern "C" {

ssize_t pwrite(int descriptor, const void* bytes, size_t size, off_t offset) {
    static auto* const next = next_of<ssize_t(int, const void*, size_t, off_t)>("pwrite");
    return finds_no_space(path_of(descriptor)) ? -1 : next(descriptor, bytes, size, offset);
}

ssize_t writev(int descriptor, const iovec* parts, int count) {
    static auto* const next = next_of<ssize_t(int, const iovec*, int)>("writev");
    return finds_no_space(path_of(descriptor)) ? -1 : next(descriptor, parts, count);
}

int posix_fallocate(int descriptor, off_t offset, off_t size) {
    static auto* const next = next_of<int(int, off_t, off_t)>("posix_fallocate");
    return finds_no_space(path_of(descriptor)) ? ENOSPC : next(descriptor, offset, size);
}

int mkdir(const char* path, mode_t mode) noexcept {
    static auto* const next = next_of<int(const char*, mode_t)>("mkdir");
    return finds_no_space(path) ? -1 : next(path, mode);
}

// These need no space.

int fsync(int descriptor) {
    static auto* const next = next_of<int(int)>("fsync");
    return finds_no_space(path_of(descriptor)), next(descriptor);
}

int fdatasync(int descriptor) {
    static auto* const next = next_of<int(int)>("fdatasync");
    return finds_no_space(path_of(descriptor)), next(descriptor);
}

int rename(const char* from, const char* to) noexcept {
    static auto* const next = next_of<int(const char*, const char*)>("rename");
    return finds_no_space(from), next(from, to);
}

int remove(const char* path) noexcept {
    static auto* const next = next_of<int(const char*)>("remove");
    return finds_no_space(path), next(path);
}

int unlink(const char* path) noexcept {
    static auto* const next = next_of<int(const char*)>("unlink");
    return finds_no_space(path), next(path);
}

int unlinkat(int directory, const char* path, int flags) noexcept {
    static auto* const next = next_of<int(int, const char*, int)>("unlinkat");
    return finds_no_space(directory == AT_FDCWD ? path : path_of(directory)), next(directory, path, flags);
}

}  // extern "C"
