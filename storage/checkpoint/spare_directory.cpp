#include "storage/checkpoint/spare_directory.hpp"

#include "base/system/descriptor.hpp"
#include "storage/disk/file.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstdio>
#include <system_error>

namespace zabd::storage {

namespace fs = std::filesystem;

namespace {

constexpr off_t kRemovalSliceBytes = 8 << 20;

/// A reader that has the file mapped would crash if the file were shortened. The kernel grants a write lease only if
/// nobody else has the file open, and later openings wait until the descriptor is closed. kDone: the file should be
/// unlinked as it is, which harms no reader.
SpareRemoval shorten_unless_open(int descriptor) {
    // Such an opening sends a signal. The default, SIGIO, would end the process; SIGURG is ignored.
    if (::fcntl(descriptor, F_SETSIG, SIGURG) != 0) return SpareRemoval::kDone;
    if (::fcntl(descriptor, F_SETLEASE, F_WRLCK) != 0)
        return errno == EAGAIN ? SpareRemoval::kInUse : SpareRemoval::kDone;
    const auto bytes = ::lseek(descriptor, 0, SEEK_END);
    const bool shortened = bytes > kRemovalSliceBytes && ::ftruncate(descriptor, bytes - kRemovalSliceBytes) == 0;
    return shortened ? SpareRemoval::kPartly : SpareRemoval::kDone;
}

SpareRemoval shorten(const fs::path& file) {
    std::error_code error;
    if (fs::hard_link_count(file, error) != 1) return SpareRemoval::kDone;  // another name may be somebody's backup
    const Descriptor descriptor(::open(file.c_str(), O_RDWR | O_CLOEXEC | O_NOFOLLOW));
    if (!descriptor.valid()) return SpareRemoval::kDone;
    return shorten_unless_open(descriptor.get());
}

}  // namespace

fs::path spare_of(const fs::path& checkpoint) { return checkpoint.string() + std::string(kSpareSuffix); }

bool has_spare(const fs::path& checkpoint) {
    std::error_code error;
    return fs::is_directory(fs::symlink_status(spare_of(checkpoint), error));
}

Result<void> make_spare(const fs::path& checkpoint) {
    std::error_code error;
    for (const auto& path : {checkpoint, checkpoint / "data.mdb"})
        if (fs::is_symlink(path, error)) return failure(ErrorKind::kIo, path.string() + ": is a symbolic link");
    if (fs::create_directory(spare_of(checkpoint), checkpoint, error)) return {};
    return std::unexpected(system_error(error ? error.value() : EEXIST, spare_of(checkpoint), "create the directory"));
}

Result<void> exchange_with_spare(const fs::path& checkpoint) {
    const auto spare = spare_of(checkpoint);
    if (::renameat2(AT_FDCWD, spare.c_str(), AT_FDCWD, checkpoint.c_str(), RENAME_EXCHANGE) == 0) return {};
    return std::unexpected(system_error(errno, spare, "exchange it with the checkpoint (RENAME_EXCHANGE)"));
}

Result<SpareRemoval> remove_slice_of_spare(const fs::path& checkpoint) {
    if (!has_spare(checkpoint)) return SpareRemoval::kDone;
    const auto spare = spare_of(checkpoint);
    if (const auto removal = shorten(spare / "data.mdb"); removal != SpareRemoval::kDone) return removal;
    std::error_code error;
    fs::remove_all(spare, error);
    if (error) return std::unexpected(system_error(error.value(), spare, "remove"));
    return SpareRemoval::kDone;
}

void remove_spare_if_space_is_short(const fs::path& checkpoint, std::uint64_t bytes_free_min) {
    std::error_code ignored;  // the checkpoint's thread retries, and reports it
    if (!has_spare(checkpoint) || fs::space(checkpoint, ignored).available >= bytes_free_min) return;
    if (real_file_system().sync_directory(checkpoint.parent_path())) fs::remove_all(spare_of(checkpoint), ignored);
}

}  // namespace zabd::storage
