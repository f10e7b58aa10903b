#include "storage/checkpoint/lmdb_environment.hpp"

#include "base/assert.hpp"
#include "base/system/descriptor.hpp"
#include "base/system/file_call.hpp"
#include "storage/checkpoint/lmdb_guard.hpp"
#include "storage/checkpoint/lmdb_head.hpp"
#include "storage/disk/file.hpp"

#include <fcntl.h>
#include <lmdb.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <functional>
#include <mutex>
#include <set>
#include <sstream>
#include <utility>

namespace zabd::storage {

namespace fs = std::filesystem;

namespace {

constexpr unsigned kReadersMax = 60;  // their table fits into kLockFileBytes
constexpr off_t kLockFileBytes = 4096;
constexpr off_t kNewFilePages = 8;  // more than the empty databases need
constexpr mode_t kMode = 0640;
/// LMDB's own databases. kNames holds the names of the others. The keys of kFreePages are the ids of the transactions
/// that freed pages, its values the number of pages and then the page numbers.
constexpr MDB_dbi kNames = 1;
constexpr MDB_dbi kFreePages = 0;

/// Directories open in this process. LMDB's file locks belong to the process: if a directory were opened twice, the
/// first close would release the locks of the other opening.
class OpenDirectories {
public:
    using Id = std::pair<dev_t, ino_t>;

    bool add(const Id& directory) {
        const std::lock_guard lock(mutex_);
        return open_.insert(directory).second;
    }
    void remove(const Id& directory) {
        const std::lock_guard lock(mutex_);
        open_.erase(directory);
    }

private:
    std::mutex mutex_;
    std::set<Id> open_;
};

OpenDirectories& open_directories() {
    static OpenDirectories directories;
    return directories;
}

Result<struct stat> status_of(const fs::path& path) {
    struct stat status{};
    if (::stat(path.c_str(), &status) != 0) return std::unexpected(system_error(errno, path, "access"));
    return status;
}

int descriptor_of(MDB_env* env) {
    mdb_filehandle_t descriptor = -1;
    (void)mdb_env_get_fd(env, &descriptor);
    return descriptor;
}

std::uint64_t page_bytes_of(MDB_env* env) {
    MDB_stat stat{};
    (void)mdb_env_stat(env, &stat);
    return stat.ms_psize;
}

int make_databases(MDB_env* env) {
    // Allocated first, because LMDB reports a write that a full disk cuts short as an I/O error.
    const auto bytes = kNewFilePages * static_cast<off_t>(page_bytes_of(env));
    if (const int error = ::posix_fallocate(descriptor_of(env), 0, bytes); error != 0) return error;
    MDB_txn* transaction = nullptr;
    if (const int code = mdb_txn_begin(env, nullptr, 0, &transaction); code != MDB_SUCCESS) return code;
    LmdbTransaction guard(transaction);
    for (const auto* name : kDatabaseNames) {
        MDB_dbi handle = 0;
        if (const int code = mdb_dbi_open(transaction, name, MDB_CREATE, &handle); code != MDB_SUCCESS) return code;
    }
    return mdb_txn_commit(guard.release());
}

/// Returns an error number. XFS wants as much free space as a range is long, even where its blocks exist. So those that
/// do are left out, and a copied file, which may lack some, is filled in slices.
int allocate_up_to(int descriptor, const struct stat& status, off_t bytes) {
    constexpr off_t kSlice = 1 << 20, kStatBlockBytes = 512;
    const auto size = status.st_size;
    for (off_t at = 0; at < size && status.st_blocks * kStatBlockBytes < size; at += kSlice)
        if (const int error = ::posix_fallocate(descriptor, at, std::min(kSlice, size - at)); error != 0) return error;
    return bytes > size ? ::posix_fallocate(descriptor, size, bytes - size) : 0;
}

Result<std::string> read_memory_maps() {
    constexpr auto kPath = "/proc/self/maps";
    const Descriptor descriptor(::open(kPath, O_RDONLY | O_CLOEXEC));
    if (!descriptor.valid()) return std::unexpected(system_error(errno, kPath, "open"));
    std::string text;
    std::array<char, 4096> piece{};
    while (const auto size = ::read(descriptor.get(), piece.data(), piece.size())) {
        if (size < 0) return std::unexpected(system_error(errno, kPath, "read"));
        text.append(piece.data(), static_cast<std::size_t>(size));
    }
    return text;
}

/// False also if that cannot be found out.
bool nobody_locks(const fs::path& path) {
    const Descriptor descriptor(::open(path.c_str(), O_RDWR | O_CLOEXEC));
    if (!descriptor.valid()) return false;
    struct flock lock{};
    lock.l_type = F_WRLCK;
    return ::fcntl(descriptor.get(), F_GETLK, &lock) == 0 && lock.l_type == F_UNLCK;
}

/// LMDB writes lock.mdb through a map, so a block that is missing on a full disk would end the process with SIGBUS.
/// An unused file is kept, because a new one needs space. One that an older reader has open is replaced: LMDB would
/// continue with the last transaction that is noted there.
Result<void> prepare_lock_file(const fs::path& path) {
    if (std::error_code ignored; !nobody_locks(path)) fs::remove(path, ignored);
    if (const auto status = status_of(path); status && status->st_size >= kLockFileBytes && status->st_blocks != 0)
        return {};
    const Descriptor descriptor(::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, kMode));
    if (!descriptor.valid()) return std::unexpected(system_error(errno, path, "open"));
    const int error = ::posix_fallocate(descriptor.get(), 0, kLockFileBytes);
    if (error != 0) return std::unexpected(system_error(error, path, "allocate"));
    return {};
}

}  // namespace

void LmdbAborter::operator()(MDB_txn* transaction) const {
    (void)guarded([transaction] {
        mdb_txn_abort(transaction);
        return MDB_SUCCESS;
    });
}
void LmdbCloser::operator()(MDB_cursor* cursor) const { mdb_cursor_close(cursor); }

// --- open and close --------------------------------------------------------------------------------------------------

Result<std::unique_ptr<LmdbEnvironment>> LmdbEnvironment::open(const fs::path& directory, std::uint64_t bytes_min) {
    std::unique_ptr<LmdbEnvironment> environment(new LmdbEnvironment(directory));
    ZABD_TRY(environment->claim());
    const bool there = ZABD_TRY(real_file_system().exists(environment->file()));
    if (!there) ZABD_TRY(environment->make_file());
    ZABD_TRY(environment->restore());
    const auto mapped = ZABD_TRY(environment->read_info()).me_mapsize;
    const auto extended = environment->extend(std::max<std::uint64_t>(bytes_min, mapped));
    // Some file systems need free space even if all blocks exist. If blocks are really missing, the first batch reports
    // it.
    const bool full = !extended && extended.error().code == ErrorKind::kNoSpace && mapped >= bytes_min;
    if (!extended && !full) return std::unexpected(extended.error());
    return environment;
}

Result<void> LmdbEnvironment::restore() {
    ZABD_TRY(restore_head(file()));
    ZABD_TRY(prepare_lock_file(directory_ / "lock.mdb"));
    return open_file();
}

Result<std::unique_ptr<LmdbEnvironment>> LmdbEnvironment::open_view(const LmdbEnvironment& environment) {
    const auto map_bytes = ZABD_TRY(environment.read_info()).me_mapsize;
    return open_to_read(environment.directory_, map_bytes);
}

Result<std::unique_ptr<LmdbEnvironment>> LmdbEnvironment::open_to_read(const fs::path& directory,
                                                                       std::uint64_t map_bytes) {
    std::unique_ptr<LmdbEnvironment> view(new LmdbEnvironment(directory));
    view->owner_ = ::getpid();
    ZABD_TRY(view->checked(mdb_env_create(&view->env_), "create an environment"));
    (void)mdb_env_set_maxdbs(view->env_, kDatabaseNames.size());
    guard_environment(view->env_);
    (void)mdb_env_set_mapsize(view->env_, map_bytes);
    // Without locks: closing this opening would release those of another one.
    constexpr unsigned kFlags = MDB_RDONLY | MDB_NOLOCK | MDB_NOTLS;
    const int code = guarded([&] { return mdb_env_open(view->env_, directory.c_str(), kFlags, kMode); });
    ZABD_TRY(view->checked(code, "open"));
    (void)::fcntl(descriptor_of(view->env_), F_SETFD, FD_CLOEXEC);
    ZABD_TRY(view->find_page_size());
    ZABD_TRY(view->find_map());
    ZABD_TRY(view->open_handles());
    return view;
}

LmdbEnvironment::~LmdbEnvironment() {
    close();
    if (claimed_ && owner_ == ::getpid()) open_directories().remove(*claimed_);
}

void LmdbEnvironment::close() {
    // A forked process must not touch the environment: the locks belong to its parent.
    // Guarded, because somebody may have cut lock.mdb, which is mapped too.
    if (env_ != nullptr && owner_ == ::getpid())
        (void)guarded([this] {
            mdb_env_close(env_);
            return MDB_SUCCESS;
        });
    env_ = nullptr;
    map_ = {};
}

Result<void> LmdbEnvironment::claim() {
    const auto status = ZABD_TRY(status_of(directory_));
    const OpenDirectories::Id id{status.st_dev, status.st_ino};
    if (!open_directories().add(id))
        return failure(ErrorKind::kInUse, directory_.string() + ": this process has already opened this checkpoint");
    owner_ = ::getpid();
    claimed_ = id;
    return {};
}

/// Creates the file under a temporary name, because an unfinished one would look corrupt after a crash.
Result<void> LmdbEnvironment::make_file() const {
    const auto unfinished = directory_ / "data.mdb.tmp";
    const bool has_head = ZABD_TRY(real_file_system().exists(head_of(file())));
    const bool begun = ZABD_TRY(real_file_system().exists(unfinished));
    if (has_head && !begun) return std::unexpected(checkpoint_corruption(directory_, "the file is missing"));
    if (has_head) ZABD_TRY(real_file_system().remove(head_of(file())));
    if (begun) ZABD_TRY(real_file_system().remove(unfinished));
    MDB_env* env = nullptr;
    ZABD_TRY(checked(mdb_env_create(&env), "create an environment"));
    (void)mdb_env_set_maxdbs(env, kDatabaseNames.size());
    int code = mdb_env_open(env, unfinished.c_str(), MDB_NOSUBDIR | MDB_NOLOCK, kMode);
    if (code == MDB_SUCCESS) code = make_databases(env);
    mdb_env_close(env);
    ZABD_TRY(checked(code, "make"));
    ZABD_TRY(save_head(unfinished, static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE))));
    ZABD_TRY(real_file_system().rename(unfinished, file()));
    return real_file_system().sync_directory(directory_);
}

Result<void> LmdbEnvironment::open_file() {
    ZABD_TRY(checked(mdb_env_create(&env_), "create an environment"));
    (void)mdb_env_set_maxdbs(env_, kDatabaseNames.size());
    (void)mdb_env_set_maxreaders(env_, kReadersMax);
    guard_environment(env_);
    const auto system_page = static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
    const auto status = ZABD_TRY(status_of(file()));
    const auto size = static_cast<std::uint64_t>(status.st_size);
    const auto bytes = (size + system_page - 1) / system_page * system_page;
    ZABD_TRY(checked(mdb_env_set_mapsize(env_, bytes), "set the map's size"));
    ZABD_TRY(checked(mdb_env_open(env_, directory_.c_str(), MDB_NOTLS | MDB_NOSYNC, kMode), "open"));
    (void)::fcntl(descriptor_of(env_), F_SETFD, FD_CLOEXEC);  // LMDB does not do this for all of its descriptors
    ZABD_TRY(find_page_size());
    const auto bytes_used = (ZABD_TRY(read_info()).me_last_pgno + 1) * page_bytes_;
    if (size < bytes_used) {
        return std::unexpected(checkpoint_corruption(
            directory_, "it ends at byte " + std::to_string(size) + ", not at byte " + std::to_string(bytes_used)));
    }
    ZABD_TRY(find_map());
    int dead = 0;
    (void)mdb_reader_check(env_, &dead);
    return open_handles();
}

Result<void> LmdbEnvironment::open_handles() {
    auto transaction = ZABD_TRY(begin(Access::kRead));
    for (std::size_t n = 0; n < handles_.size(); ++n) {
        const int code = guarded([&] { return mdb_dbi_open(transaction.get(), kDatabaseNames[n], 0, &handles_[n]); });
        ZABD_TRY(checked(code, kDatabaseNames[n]));
    }
    return checked(commit(std::move(transaction)), "open the databases");
}

Result<MDB_envinfo> LmdbEnvironment::read_info() const {
    MDB_envinfo found{};
    ZABD_TRY(checked(guarded([&] { return mdb_env_info(env_, &found); }), "read"));
    return found;
}

Result<void> LmdbEnvironment::reopen() {
    close();
    return restore();
}

// --- transactions ----------------------------------------------------------------------------------------------------

Result<LmdbTransaction> LmdbEnvironment::begin(Access access) {
    if (owner_ != ::getpid()) fatal("checkpoint " + directory_.string() + ": used after a fork");
    MDB_txn* begun = nullptr;
    const unsigned flags = access == Access::kRead ? MDB_RDONLY : 0;
    const int code = guarded([&] { return mdb_txn_begin(env_, nullptr, flags, &begun); });
    LmdbTransaction transaction(begun);
    // LMDB takes the newest state's id from lock.mdb. Only the object that has claimed the directory commits, so for it
    // both files must agree.
    bool overwritten = claimed_ && (code == EINVAL || code == MDB_MAP_RESIZED);  // EINVAL: a mutex is destroyed
    if (claimed_ && code == MDB_SUCCESS) {
        const auto newest = ZABD_TRY(read_info()).me_last_txnid;
        overwritten = mdb_txn_id(begun) != newest + (access == Access::kWrite ? 1 : 0);
    }
    if (overwritten) return std::unexpected(checkpoint_corruption(directory_, "it or lock.mdb was overwritten"));
    ZABD_TRY(checked(code, "begin"));
    return transaction;
}

int LmdbEnvironment::commit(LmdbTransaction transaction) {
    const char* path = "";
    (void)mdb_env_get_path(mdb_txn_env(transaction.get()), &path);
    const std::filesystem::path directory = path;
    const FileCall call(directory);
    auto* const released = transaction.release();
    return guarded([released] { return mdb_txn_commit(released); });
}

Result<void> LmdbEnvironment::sync() {
    const FileCall call(directory_);
    if (::fdatasync(descriptor_of(env_)) != 0) return std::unexpected(sync_error());
    return {};
}

Result<void> LmdbEnvironment::write_back() {
    const FileCall call(directory_);
    if (!write_back_range(descriptor_of(env_), 0, 0)) return std::unexpected(sync_error());
    return {};
}

Result<void> LmdbEnvironment::publish() { return save_head(file(), page_bytes_); }

Result<LmdbCursor> LmdbEnvironment::cursor(MDB_txn* transaction, Database database) const {
    MDB_cursor* cursor = nullptr;
    const int code = guarded([&] { return mdb_cursor_open(transaction, handle(database), &cursor); });
    ZABD_TRY(checked(code, "open a cursor"));
    return LmdbCursor(cursor);
}

// --- space -----------------------------------------------------------------------------------------------------------

Result<void> LmdbEnvironment::extend(std::uint64_t bytes) {
    ZABD_TRY(allocate(bytes));
    const auto mapped = ZABD_TRY(read_info()).me_mapsize;
    if (mapped >= bytes) return {};
    ZABD_TRY(checked(guarded([&] { return mdb_env_set_mapsize(env_, bytes); }), "extend the map"));
    return find_map();
}

Result<void> LmdbEnvironment::allocate(std::uint64_t bytes) const {
    const int descriptor = descriptor_of(env_);
    struct stat before{};
    if (::fstat(descriptor, &before) != 0) return std::unexpected(system_error(errno, file(), "fstat"));
    const int error = allocate_up_to(descriptor, before, static_cast<off_t>(bytes));
    const FileCall call(directory_);
    if (error == 0 && ::fsync(descriptor) == 0) return {};
    auto failed =
        error == 0 ? sync_error() : system_error(error, file(), "extend to " + std::to_string(bytes) + " bytes");
    // Frees the blocks that it got: others need them, and the next attempt must allocate and sync them again. The pages
    // of the published state were synced before, so a failed fsync cannot have lost any.
    if (::ftruncate(descriptor, before.st_size) != 0) return std::unexpected(system_error(errno, file(), "shorten"));
    return std::unexpected(std::move(failed));
}

std::uint64_t LmdbEnvironment::file_bytes() const {
    const FileCall call(directory_);
    struct stat status{};
    if (env_ != nullptr) (void)::fstat(descriptor_of(env_), &status);
    return static_cast<std::uint64_t>(status.st_size);
}

Result<LmdbSpace> LmdbEnvironment::space(MDB_txn* transaction) const {
    const auto info = ZABD_TRY(read_info());
    LmdbSpace space{.page_bytes = page_bytes_};
    space.pages_mapped = info.me_mapsize / space.page_bytes;
    space.pages_unused = space.pages_mapped - std::min<std::uint64_t>(space.pages_mapped, info.me_last_pgno + 1);

    MDB_cursor* opened = nullptr;
    ZABD_TRY(checked(mdb_cursor_open(transaction, kFreePages, &opened), "read"));
    const LmdbCursor cursor(opened);
    std::size_t freed_by = 0;
    std::size_t count = 0;
    const auto read_next = [&] {
        MDB_val key{};
        MDB_val value{};
        if (const int code = mdb_cursor_get(opened, &key, &value, MDB_NEXT); code != MDB_SUCCESS) return code;
        std::memcpy(&freed_by, key.mv_data, sizeof freed_by);
        std::memcpy(&count, value.mv_data, sizeof count);
        return MDB_SUCCESS;
    };
    int code = MDB_SUCCESS;
    while ((code = guarded(read_next)) == MDB_SUCCESS) {
        // Pages of the state before the newest one are not free: they are needed if the newest one never reaches the
        // disk.
        if (freed_by < info.me_last_txnid) space.pages_unused += count;
    }
    if (code != MDB_NOTFOUND) return std::unexpected(error_of(code, "read"));
    return space;
}

Result<std::uint64_t> LmdbEnvironment::entries(MDB_txn* transaction, Database database) const {
    MDB_stat stat{};
    const int code = guarded([&] { return mdb_stat(transaction, handle(database), &stat); });
    ZABD_TRY(checked(code, "read"));
    return stat.ms_entries;
}

Result<std::uint64_t> LmdbEnvironment::pages(MDB_txn* transaction, Database database) const {
    MDB_stat stat{};
    const int code = guarded([&] { return mdb_stat(transaction, handle(database), &stat); });
    ZABD_TRY(checked(code, "read"));
    return stat.ms_branch_pages + stat.ms_leaf_pages + stat.ms_overflow_pages;
}

Result<void> LmdbEnvironment::find_page_size() {
    const auto read = [this] {
        page_bytes_ = page_bytes_of(env_);
        return MDB_SUCCESS;
    };
    return checked(guarded(read), "read");
}

/// An address inside the map. nullptr: the file cannot be read.
const void* LmdbEnvironment::any_byte() const {
    MDB_txn* begun = nullptr;
    if (guarded([&] { return mdb_txn_begin(env_, nullptr, MDB_RDONLY, &begun); }) != MDB_SUCCESS) return nullptr;
    const LmdbTransaction transaction(begun);
    MDB_cursor* opened = nullptr;
    if (mdb_cursor_open(begun, kNames, &opened) != MDB_SUCCESS) return nullptr;
    const LmdbCursor cursor(opened);
    MDB_val key{};
    MDB_val value{};
    const int code = guarded([&] { return mdb_cursor_get(opened, &key, &value, MDB_FIRST); });
    return code == MDB_SUCCESS ? key.mv_data : nullptr;
}

Result<void> LmdbEnvironment::find_map() {
    // LMDB does not say where it mapped the file, and the file may be mapped more than once.
    map_ = {};
    const auto* inside = static_cast<const char*>(any_byte());
    const auto maps = ZABD_TRY(read_memory_maps());
    std::istringstream lines(maps);
    for (std::string line; inside != nullptr && std::getline(lines, line);) {
        void* begin = nullptr;
        void* end = nullptr;
        if (std::sscanf(line.c_str(), "%p-%p", &begin, &end) != 2) continue;
        const auto* first = static_cast<const char*>(begin);
        const auto* last = static_cast<const char*>(end);
        if (std::less<>()(inside, first) || !std::less<>()(inside, last)) continue;
        map_ = {first, static_cast<std::size_t>(last - first)};
        break;
    }
    return {};
}

void LmdbEnvironment::release_pages() const {
    (void)::madvise(const_cast<char*>(map_.data()), map_.size(), MADV_DONTNEED);
}

Result<std::optional<std::uint64_t>> LmdbEnvironment::oldest_reader_lag() {
    int dead = 0;
    ZABD_TRY(checked(guarded([&] { return mdb_reader_check(env_, &dead); }), "look at the readers"));
    std::optional<std::size_t> oldest;
    const auto on_line = [](const char* line, void* into) {
        // Lines are "pid thread transaction" after a header, with "-" for a reader that holds no state.
        std::size_t transaction = 0;
        auto& lowest = *static_cast<std::optional<std::size_t>*>(into);
        // NOLINTNEXTLINE(bugprone-unchecked-string-to-number-conversion): LMDB has printed a size_t there.
        if (std::sscanf(line, "%*d %*x %zu", &transaction) == 1)
            lowest = std::min(lowest.value_or(transaction), transaction);
        return 0;
    };
    ZABD_TRY(checked(guarded([&] { return mdb_reader_list(env_, on_line, &oldest); }), "look at the readers"));
    if (!oldest) return std::nullopt;
    const auto newest = ZABD_TRY(read_info()).me_last_txnid;
    return newest - std::min<std::size_t>(newest, *oldest);
}

// --- errors ----------------------------------------------------------------------------------------------------------

Error LmdbEnvironment::sync_error() const { return system_error(errno, file(), "sync"); }

Error LmdbEnvironment::error_of(int code, std::string_view call) const {
    switch (code) {
        case MDB_INVALID:
        case MDB_CORRUPTED:
        case MDB_PAGE_NOTFOUND:
        case MDB_NOTFOUND:
        case MDB_VERSION_MISMATCH:
        case MDB_INCOMPATIBLE:
        case MDB_BAD_VALSIZE:
        case MDB_BAD_DBI:
        case MDB_BAD_TXN:
        case MDB_CURSOR_FULL:
        case MDB_KEYEXIST:
        case MDB_PANIC: return checkpoint_corruption(directory_, std::string(call) + ": " + mdb_strerror(code));
        default:
            if (code > 0) return system_error(code, file(), call);
            return {ErrorKind::kIo, file().string() + ": cannot " + std::string(call) + ": " + mdb_strerror(code)};
    }
}

Result<void> LmdbEnvironment::checked(int code, std::string_view call) const {
    if (code == MDB_SUCCESS) return {};
    return std::unexpected(error_of(code, call));
}

Error checkpoint_corruption(const fs::path& directory, std::string_view what) {
    return {ErrorKind::kCorrupt,
            (directory / "data.mdb").string() + ": the checkpoint is corrupt: " + std::string(what)};
}

}  // namespace zabd::storage
