#include "storage/data_dir.hpp"

#include "base/number.hpp"
#include "base/system/file_call.hpp"
#include "storage/contents.hpp"
#include "storage/disk/file.hpp"
#include "storage/format_file.hpp"
#include "storage/zookeeper/directory.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/random.h>
#include <sys/statfs.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <optional>
#include <span>
#include <string>

namespace zabd::storage {

namespace fs = std::filesystem;

namespace {

/// True for file systems on which locks and memory maps are not reliable.
bool on_network(const fs::path& path) {
    constexpr long kNetworks[] = {0x6969 /* nfs */,    0xff534d42 /* cifs */, 0x517b /* smb */, 0xfe534d42 /* smb2 */,
                                  0x01021997 /* 9p */, 0x00c36400 /* ceph */, 0x5346414f /* afs */};
    struct statfs status{};
    if (::statfs(path.c_str(), &status) != 0) return false;
    return std::find(std::begin(kNetworks), std::end(kNetworks), static_cast<long>(status.f_type)) !=
           std::end(kNetworks);
}

Result<void> fill_random(std::span<unsigned char> bytes) {
    if (::getrandom(bytes.data(), bytes.size(), 0) != static_cast<ssize_t>(bytes.size()))
        return std::unexpected(system_error(errno, "getrandom", "generate random bytes"));
    return {};
}

Result<fs::path> nearest_existing(const fs::path& path) {
    const bool there = ZABD_TRY(real_file_system().exists(path));
    if (there || path == ".") return path;
    return nearest_existing(path.has_parent_path() ? path.parent_path() : ".");
}

/// The two directories may be one under two names.
Result<Layout> resolved(const Layout& layout) {
    if (!layout.is_split()) return layout;
    for (const auto& side : layout.sides()) {
        const auto kind = ZABD_TRY(real_file_system().kind_of(side.root()));
        if (kind != EntryKind::kDirectory) return layout;
    }
    std::error_code error;
    const bool same = fs::equivalent(layout.root(), layout.log_root(), error);
    if (error) return std::unexpected(system_error(error.value(), layout.log_root(), "access"));
    return same ? Layout(layout.root()) : layout;
}

Result<void> check_no_zookeeper_data(const Layout& layout, const fs::path& root) {
    const bool migrated = ZABD_TRY(real_file_system().exists(layout.migration_marker()));
    if (migrated) return {};
    const bool has_data = ZABD_TRY(holds_data(real_file_system(), root / kZookeeperVersion));
    if (!has_data) return {};
    return failure(ErrorKind::kUnsupported,
                   root.string() +
                       ": holds files of Apache ZooKeeper (version-2), which were not changed: choose another "
                       "dataDir, and use zabd import to copy the data there");
}

Result<void> check_finished(const Layout& layout) {
    const auto unfinished = layout.unfinished().root();
    const bool begun = ZABD_TRY(real_file_system().exists(unfinished));
    const bool complete = ZABD_TRY(real_file_system().exists(layout.format()));
    if (!begun || complete) return {};
    return failure(ErrorKind::kUnsupported,
                   layout.root().string() +
                       ": a restore, recovery or conversion into this directory has not finished. Run " +
                       "it again. To start without any data instead, remove " + unfinished.string());
}

Result<void> check_local(const fs::path& root) {
    const auto existing = ZABD_TRY(nearest_existing(root));
    if (!on_network(existing)) return {};
    return failure(ErrorKind::kUnsupported,
                   root.string() +
                       ": is on a network file system, where file locks and memory maps are not reliable: choose a "
                       "directory on a disk of this machine. With Docker Desktop, use a named volume in place of a "
                       "shared folder");
}

/// Returns the layout to use.
Result<Layout> check_places(const Layout& given) {
    for (const auto& side : given.sides()) {
        ZABD_TRY(check_no_zookeeper_data(given, side.root()));
        ZABD_TRY(check_local(side.root()));
    }
    ZABD_TRY(check_finished(given));
    return resolved(given);
}

/// Checks write access to the directory, or to the one in which it would be created.
Result<void> check_access(const fs::path& directory) {
    const auto existing = ZABD_TRY(nearest_existing(directory));
    const auto kind = ZABD_TRY(real_file_system().kind_of(existing));
    if (kind == EntryKind::kBrokenLink)
        return failure(ErrorKind::kIo, existing.string() + ": is a link that leads nowhere. Is its disk mounted?");
    if (kind != EntryKind::kDirectory) return std::unexpected(system_error(ENOTDIR, existing, "create the directory"));
    if (::access(existing.c_str(), W_OK | X_OK) != 0) return std::unexpected(system_error(errno, existing, "write"));
    return {};
}

/// A directory that we may not write can be the mount point of a missing disk, so its content proves nothing. Nor could
/// it be quarantined once it is replaced.
Result<void> check_generations_writable(const Layout& layout) {
    const auto generations = ZABD_TRY(generations_in(real_file_system(), layout));
    for (const auto generation : generations) {
        for (const auto& directory : {layout.log(generation), layout.checkpoint(generation)}) {
            const auto kind = ZABD_TRY(real_file_system().kind_of(directory));
            if (kind == EntryKind::kDirectory || kind == EntryKind::kBrokenLink) ZABD_TRY(check_access(directory));
        }
    }
    return {};
}

/// The process id in the file DIR/zabd/lock. 0: there is none.
pid_t noted_process(int descriptor) {
    char text[24] = "";
    (void)!::pread(descriptor, text, sizeof text, 0);
    return std::max(leading_number<pid_t>({text, sizeof text}).value_or(0), 0);
}

/// Locks the file DIR/zabd/lock.
Result<void> try_lock(int descriptor, const fs::path& path) {
    if (::flock(descriptor, LOCK_EX | LOCK_NB) == 0) return {};
    if (errno != EWOULDBLOCK) return std::unexpected(system_error(errno, path, "lock"));
    return failure(ErrorKind::kInUse,
                   path.parent_path().string() + ": in use by process " + std::to_string(noted_process(descriptor)));
}

int open_for_locks(const std::filesystem::path& root) {
    return ::open(root.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
}

/// ErrorKind::kInUse while a DataDirReservation exists, even in this process.
Result<void> check_unreserved(const std::filesystem::path& root) {
    const Descriptor descriptor(open_for_locks(root));
    // Nobody can have reserved a directory that is missing, or that our user cannot read.
    if (!descriptor.valid() && (errno == ENOENT || errno == ENOTDIR || errno == EACCES)) return {};
    if (!descriptor.valid()) return std::unexpected(system_error(errno, root, "open"));
    struct flock lock = {};
    lock.l_type = F_WRLCK;
    const bool reserved = ::fcntl(descriptor.get(), F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
    if (!reserved) return {};
    return failure(ErrorKind::kInUse, root.string() + ": in use by a server that is rewriting its data from memory");
}

}  // namespace

Result<std::unique_ptr<DataDir>> DataDir::open(const Layout& given) {
    ZABD_TRY(check_unreserved(given.root()));
    // Before anything is created, because a directory may be the mount point of a disk that comes later.
    const auto layout = ZABD_TRY(check_places(given));
    ZABD_TRY(check_formats(real_file_system(), layout));
    ZABD_TRY(check_generations_writable(layout));
    Metadata initial;
    ZABD_TRY(fill_random({reinterpret_cast<unsigned char*>(&initial.identity), sizeof initial.identity}));
    ZABD_TRY(fill_random(initial.hard_state.secret));

    auto data = ZABD_TRY(reclaim(layout, initial.identity));
    ZABD_TRY(check_unreserved(layout.root()));  // now under the lock
    data->identity_ = ZABD_TRY(format_if_unused(real_file_system(), data->layout_, initial));
    return data;
}

Result<std::unique_ptr<DataDir>> DataDir::reclaim(const Layout& given, std::uint64_t identity) {
    for (const auto& side : given.sides()) ZABD_TRY(real_file_system().make_directories(side.home()));
    const auto layout = ZABD_TRY(resolved(given));
    std::unique_ptr<DataDir> data(new DataDir(layout, identity));
    for (const auto& side : layout.sides()) ZABD_TRY(data->lock(side.lock()));
    return data;
}

Result<void> DataDir::lock(const fs::path& path) {
    const int descriptor = ::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0640);
    if (descriptor < 0) return std::unexpected(system_error(errno, path, "open"));
    lock_descriptors_.emplace_back(descriptor);
    ZABD_TRY(try_lock(descriptor, path));
    const auto pid = std::to_string(::getpid()) + "\n";
    (void)!::ftruncate(descriptor, 0);  // its readers do without the note, so errors are ignored
    (void)!::pwrite(descriptor, pid.data(), pid.size(), 0);
    return {};
}

Result<void> check_unlocked(const Layout& side) {
    const auto path = side.lock();
    const Descriptor descriptor(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
    if (!descriptor.valid())
        return errno == ENOENT ? Result<void>() : std::unexpected(system_error(errno, path, "open"));
    return try_lock(descriptor.get(), path);
}

std::optional<pid_t> lock_holder(const fs::path& root) {
    const auto path = Layout(root).lock();
    const FileCall call(path);
    const Descriptor descriptor(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
    if (!descriptor.valid()) return std::nullopt;
    const auto locked = try_lock(descriptor.get(), path);
    const auto process = noted_process(descriptor.get());
    return !locked && locked.error().code == ErrorKind::kInUse ? std::optional(process) : std::nullopt;
}

Result<Layout> check_data_dir(const Layout& given) {
    auto layout = ZABD_TRY(check_places(given));
    for (const auto& side : layout.sides()) ZABD_TRY(check_access(side.home()));
    ZABD_TRY(check_formats(real_file_system(), layout));
    ZABD_TRY(check_generations_writable(layout));
    // The locks come last, so that a check beside a running server finds everything else.
    for (const auto& side : layout.sides()) ZABD_TRY(check_unlocked(side));
    return layout;
}

// A record lock, because scripts may use flock(1) on the directory.
DataDirReservation::DataDirReservation(const std::filesystem::path& root) : descriptor_(open_for_locks(root)) {
    struct flock lock = {};
    lock.l_type = F_RDLCK;
    if (descriptor_.valid()) (void)::fcntl(descriptor_.get(), F_OFD_SETLK, &lock);
}

}  // namespace zabd::storage
