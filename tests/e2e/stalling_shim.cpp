// To be preloaded into a server: one kind of call hangs. The file that ZABD_STALL_FILE names says which, as long as it
// exists: the call, and a part of the path of its file, as in "fsync /archive". A call that begins to hang creates a
// file with ".reached" after that name. Of the calls on sockets, only those on Unix stream sockets count. For send()
// the second word is a part of the bytes, and for connect() a part of the address. "any /archive" stands for
// all calls on these files, as on a share that hangs.
#include "tests/e2e/shim.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include <cerrno>
#include <cstdarg>
#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <string>
#include <string_view>
#include <utility>

namespace {

using zabd::shim::next_of;

bool is_ordered(const char* file, std::string_view call, std::string_view subject) {
    std::string ordered, part;
    std::ifstream(file) >> ordered >> part;
    return (ordered == call || ordered == "any") && subject.contains(part);
}

void stall(std::string_view call, std::string_view subject) {
    const char* file = std::getenv("ZABD_STALL_FILE");
    const int errno_before = errno;
    thread_local bool inside = false;  // the shim's own calls
    if (std::exchange(inside, true)) return;
    if (file != nullptr && is_ordered(file, call, subject)) {
        std::ofstream(std::string(file) + ".reached").close();
        while (is_ordered(file, call, subject)) ::usleep(10'000);
    }
    inside = false;
    errno = errno_before;
}

void stall(std::string_view call, int descriptor) { stall(call, zabd::shim::path_of(descriptor)); }

int option_of(int socket, int name) {
    int value = 0;
    socklen_t size = sizeof value;
    ::getsockopt(socket, SOL_SOCKET, name, &value, &size);
    return value;
}

void stall_if_local(std::string_view call, int socket, std::string_view subject = {}) {
    if (option_of(socket, SO_DOMAIN) == AF_UNIX && option_of(socket, SO_TYPE) == SOCK_STREAM) stall(call, subject);
}

}  // namespace

extern "C" {

int fsync(int descriptor) {
    static auto* const next = next_of<int(int)>("fsync");
    return stall("fsync", descriptor), next(descriptor);
}

int fdatasync(int descriptor) {
    static auto* const next = next_of<int(int)>("fdatasync");
    return stall("fdatasync", descriptor), next(descriptor);
}

int flock(int descriptor, int how) noexcept {
    static auto* const next = next_of<int(int, int)>("flock");
    return stall("flock", descriptor), next(descriptor, how);
}

int posix_fadvise(int descriptor, off_t offset, off_t bytes, int advice) noexcept {
    static auto* const next = next_of<int(int, off_t, off_t, int)>("posix_fadvise");
    return stall("posix_fadvise", descriptor), next(descriptor, offset, bytes, advice);
}

int open(const char* path, int flags, ...) {
    static auto* const next = next_of<int(const char*, int, ...)>("open");
    va_list more;
    va_start(more, flags);
    const mode_t mode = (flags & O_CREAT) != 0 || (flags & O_TMPFILE) == O_TMPFILE ? va_arg(more, mode_t) : 0;
    va_end(more);
    return stall("open", path), next(path, flags, mode);
}

FILE* fopen(const char* path, const char* mode) {
    static auto* const next = next_of<FILE*(const char*, const char*)>("fopen");
    return stall("fopen", path), next(path, mode);
}

FILE* fopen64(const char* path, const char* mode) {
    static auto* const next = next_of<FILE*(const char*, const char*)>("fopen64");
    return stall("fopen", path), next(path, mode);
}

int stat(const char* path, struct stat* status) noexcept {
    static auto* const next = next_of<int(const char*, struct stat*)>("stat");
    return stall("stat", path), next(path, status);
}

int fstat(int descriptor, struct stat* status) noexcept {
    static auto* const next = next_of<int(int, struct stat*)>("fstat");
    return stall("fstat", descriptor), next(descriptor, status);
}

int statvfs(const char* path, struct statvfs* status) noexcept {
    static auto* const next = next_of<int(const char*, struct statvfs*)>("statvfs");
    return stall("statvfs", path), next(path, status);
}

int access(const char* path, int how) noexcept {
    static auto* const next = next_of<int(const char*, int)>("access");
    return stall("access", path), next(path, how);
}

int connect(int socket, const sockaddr* address, socklen_t size) {
    static auto* const next = next_of<int(int, const sockaddr*, socklen_t)>("connect");
    stall_if_local("connect", socket, {reinterpret_cast<const char*>(address), size});
    return next(socket, address, size);
}

ssize_t send(int socket, const void* bytes, size_t size, int flags) {
    static auto* const next = next_of<ssize_t(int, const void*, size_t, int)>("send");
    return stall_if_local("send", socket, {static_cast<const char*>(bytes), size}), next(socket, bytes, size, flags);
}

ssize_t sendmsg(int socket, const msghdr* message, int flags) {
    static auto* const next = next_of<ssize_t(int, const msghdr*, int)>("sendmsg");
    return stall_if_local("sendmsg", socket), next(socket, message, flags);
}

ssize_t recvmsg(int socket, msghdr* message, int flags) {
    static auto* const next = next_of<ssize_t(int, msghdr*, int)>("recvmsg");
    return stall_if_local("recvmsg", socket), next(socket, message, flags);
}

}  // extern "C"
