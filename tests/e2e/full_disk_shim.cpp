// To be preloaded into a server: as long as the file exists that ZABD_FULL_DISK_FILE names, the data directory's disk
// is full, and what is overwritten takes new space there too, as on ZFS and btrfs.
#include "tests/e2e/shim.hpp"

#include <sys/uio.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>

namespace {

using zabd::shim::next_of;
using zabd::shim::path_of;

bool full() {
    const char* path = std::getenv("ZABD_FULL_DISK_FILE");
    return path != nullptr && ::access(path, F_OK) == 0;
}

bool refuses(int descriptor) {
    const int errno_before = errno;
    const bool refused = full() && path_of(descriptor).contains("/zabd/");
    errno = refused ? ENOSPC : errno_before;
    return refused;
}

}  // namespace

extern "C" {

ssize_t pwrite(int descriptor, const void* bytes, size_t size, off_t offset) {
    static auto* const next = next_of<ssize_t(int, const void*, size_t, off_t)>("pwrite");
    return refuses(descriptor) ? -1 : next(descriptor, bytes, size, offset);
}

ssize_t pwrite64(int descriptor, const void* bytes, size_t size, off64_t offset) {
    return pwrite(descriptor, bytes, size, offset);
}

ssize_t writev(int descriptor, const iovec* parts, int count) {
    static auto* const next = next_of<ssize_t(int, const iovec*, int)>("writev");
    return refuses(descriptor) ? -1 : next(descriptor, parts, count);
}

ssize_t pwritev(int descriptor, const iovec* parts, int count, off_t offset) {
    static auto* const next = next_of<ssize_t(int, const iovec*, int, off_t)>("pwritev");
    return refuses(descriptor) ? -1 : next(descriptor, parts, count, offset);
}

int posix_fallocate(int descriptor, off_t offset, off_t size) {
    static auto* const next = next_of<int(int, off_t, off_t)>("posix_fallocate");
    return refuses(descriptor) ? ENOSPC : next(descriptor, offset, size);
}

int posix_fallocate64(int descriptor, off64_t offset, off64_t size) {
    return posix_fallocate(descriptor, offset, size);
}

}  // extern "C"
