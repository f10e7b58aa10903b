#include "storage/reservation.hpp"

#include <fcntl.h>
#include <unistd.h>

namespace zabd::storage {
namespace {

int open_for_locks(const std::filesystem::path& root) {
    return ::open(root.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
}

}  // namespace

// A record lock, because scripts may use flock(1) on the directory.
DataDirReservation::DataDirReservation(const std::filesystem::path& root) : descriptor_(open_for_locks(root)) {
    struct flock lock = {};
    lock.l_type = F_RDLCK;
    if (descriptor_ >= 0) (void)::fcntl(descriptor_, F_OFD_SETLK, &lock);
}

DataDirReservation::~DataDirReservation() {
    if (descriptor_ >= 0) ::close(descriptor_);
}

Result<void> check_unreserved(const std::filesystem::path& root) {
    const int descriptor = open_for_locks(root);
    if (descriptor < 0) return {};
    struct flock lock = {};
    lock.l_type = F_WRLCK;
    const bool reserved = ::fcntl(descriptor, F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
    ::close(descriptor);
    if (!reserved) return {};
    return failure(ErrorKind::kInUse, root.string() + ": in use by a server that is saving its state anew");
}

}  // namespace zabd::storage
