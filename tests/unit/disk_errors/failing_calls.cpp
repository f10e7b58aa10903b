#include "tests/unit/disk_errors/failing_calls.hpp"

#include <dlfcn.h>
#include <sys/mman.h>

#include <atomic>
#include <cerrno>
#include <new>

namespace zabd::test {

namespace {

using Count = std::atomic<std::uint64_t>;

CallFault injected;
std::atomic<bool> injecting = false;
Count& counted = *new (::mmap(nullptr, sizeof(Count), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0)) Count;

/// Sets errno if it does.
bool next_call_fails() {
    if (!injecting) return false;
    const auto call = ++counted;
    const bool fails = injected.call != 0 && (injected.lasts ? call >= injected.call : call == injected.call);
    if (fails) errno = injected.error;
    return fails;
}

}  // namespace

void inject(const CallFault& fault) {
    injected = fault;
    counted = 0;
    injecting = true;
}

void end_fault() { injecting = false; }
std::uint64_t calls_counted() { return counted; }

// All these functions take up to five integers or pointers, and return one. So they share one signature in registers.
#define ZABD_FAILING(name, failure)                                                                      \
    long failing_##name(long, long, long, long, long) __asm__(#name);                                    \
    long failing_##name(long a, long b, long c, long d, long e) {                                        \
        static const auto next = reinterpret_cast<decltype(&failing_##name)>(::dlsym(RTLD_NEXT, #name)); \
        return next_call_fails() ? (failure) : next(a, b, c, d, e);                                      \
    }

ZABD_FAILING(open, -1)
ZABD_FAILING(openat, -1)
ZABD_FAILING(stat, -1)
ZABD_FAILING(lstat, -1)
ZABD_FAILING(fstat, -1)
ZABD_FAILING(statfs, -1)
ZABD_FAILING(statvfs, -1)
ZABD_FAILING(access, -1)
ZABD_FAILING(flock, -1)
ZABD_FAILING(pread, -1)
ZABD_FAILING(pwrite, -1)
ZABD_FAILING(writev, -1)
ZABD_FAILING(fsync, -1)
ZABD_FAILING(fdatasync, -1)
ZABD_FAILING(sync_file_range, -1)
ZABD_FAILING(ftruncate, -1)
ZABD_FAILING(rename, -1)
ZABD_FAILING(renameat2, -1)
ZABD_FAILING(mkdir, -1)
ZABD_FAILING(rmdir, -1)
ZABD_FAILING(remove, -1)
ZABD_FAILING(unlink, -1)
ZABD_FAILING(unlinkat, -1)
ZABD_FAILING(fdopendir, 0)
ZABD_FAILING(readdir, 0)
ZABD_FAILING(posix_fallocate, errno)

}  // namespace zabd::test
