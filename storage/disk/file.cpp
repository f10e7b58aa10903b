#include "storage/disk/file.hpp"

#include "base/assert.hpp"
#include "base/huge_page.hpp"
#include "base/system/descriptor.hpp"
#include "base/system/file_call.hpp"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <optional>
#include <system_error>

namespace zabd::storage {

namespace fs = std::filesystem;

namespace {

constexpr std::size_t kZerosAtOnce = 256 << 10;
constexpr off_t kReadAheadBytes = 512 << 10;  // Linux shortens a hint to the disk's largest request

std::unexpected<Error> failed(const fs::path& path, std::string_view call) {
    return std::unexpected(system_error(errno, path, call));
}

class PosixFile final : public File {
public:
    PosixFile(int descriptor, fs::path path) : descriptor_(descriptor), path_(std::move(path)) {}
    ~PosixFile() override {
        const FileCall call(path_);  // a share writes the cached data back now
        descriptor_.close();
    }

    Result<std::size_t> read_at(std::uint64_t offset, std::span<char> into) override {
        const FileCall call(path_);
        std::size_t done = 0;
        while (done < into.size()) {
            const auto size =
                ::pread(descriptor_.get(), into.data() + done, into.size() - done, static_cast<off_t>(offset + done));
            if (size < 0 && errno == EINTR) continue;
            if (size < 0 && errno == EIO) return failure(ErrorKind::kBadBlock, system_error(EIO, path_, "read").where);
            if (size < 0) return failed(path_, "read");
            if (size == 0) break;
            done += static_cast<std::size_t>(size);
        }
        return done;
    }

    Result<void> write_at(std::uint64_t offset, std::string_view content) override {
        const FileCall call(path_);
        while (!content.empty()) {
            const auto size = write_some(offset, content);
            if (size < 0 && errno == EINTR) continue;
            if (size < 0) return failed(path_, "write");
            content.remove_prefix(static_cast<std::size_t>(size));
            offset += static_cast<std::uint64_t>(size);
        }
        return {};
    }

    Result<void> allocate(std::uint64_t bytes) override {
        const FileCall call(path_);
        for (;;) {
            const int error = ::posix_fallocate(descriptor_.get(), 0, static_cast<off_t>(bytes));
            if (error == 0) return {};
            if (error != EINTR) return std::unexpected(system_error(error, path_, "allocate"));
        }
    }

    Result<void> write_back(std::uint64_t offset, std::uint64_t bytes) override {
        const FileCall call(path_);
        if (aligned_) return {};  // nothing is cached
        if (!write_back_range(descriptor_.get(), offset, bytes)) return failed(path_, "write");
        return {};
    }

    Result<void> sync_data() override {
        const FileCall call(path_);
        if (::fdatasync(descriptor_.get()) != 0) return failed(path_, "fdatasync");
        return {};
    }

    Result<void> sync_all() override {
        const FileCall call(path_);
        if (::fsync(descriptor_.get()) != 0) return failed(path_, "fsync");
        return {};
    }

    Result<std::uint64_t> size() override {
        const FileCall call(path_);
        struct stat status{};
        if (::fstat(descriptor_.get(), &status) != 0) return failed(path_, "fstat");
        return static_cast<std::uint64_t>(status.st_size);
    }

    void drop_cache() override { (void)::posix_fadvise(descriptor_.get(), 0, 0, POSIX_FADV_DONTNEED); }

    void read_ahead() override {
        const FileCall call(path_);
        const auto end = static_cast<off_t>(size().value_or(0));
        for (off_t offset = 0; offset < end; offset += kReadAheadBytes)
            (void)::posix_fadvise(descriptor_.get(), offset, kReadAheadBytes, POSIX_FADV_WILLNEED);
    }

    void bypass_cache() override {
        drop_cache();
        if (::fcntl(descriptor_.get(), F_SETFL, O_DIRECT) == 0) aligned_.emplace(HugePage::Use::kWhole);
    }

private:
    ssize_t write_some(std::uint64_t offset, std::string_view content) {
        if (aligned_) {
            const auto copied = content.copy(aligned_->data(), HugePage::kBytes);
            const auto size = ::pwrite(descriptor_.get(), aligned_->data(), copied, static_cast<off_t>(offset));
            if (size >= 0 || errno != EINVAL) return size;
            aligned_.reset();  // this disk has larger blocks
            if (::fcntl(descriptor_.get(), F_SETFL, 0) != 0) return -1;
        }
        return ::pwrite(descriptor_.get(), content.data(), content.size(), static_cast<off_t>(offset));
    }

    Descriptor descriptor_;
    fs::path path_;
    std::optional<HugePage> aligned_;  // while the cache is bypassed
};

class PosixFileSystem final : public Volume {
public:
    Result<std::unique_ptr<File>> open(const fs::path& path) override { return open_with(path, O_RDWR, 0); }
    Result<std::unique_ptr<File>> open_to_read(const fs::path& path) override { return open_with(path, O_RDONLY, 0); }

    Result<std::unique_ptr<File>> create(const fs::path& path, bool secret) override {
        return open_with(path, O_RDWR | O_CREAT | O_TRUNC, secret ? 0600 : 0640);
    }

    Result<void> rename(const fs::path& from, const fs::path& to) override {
        const FileCall call(from);
        if (::rename(from.c_str(), to.c_str()) != 0) return failed(from, "rename");
        return {};
    }

    Result<void> remove(const fs::path& path) override {
        const FileCall call(path);
        if (::unlink(path.c_str()) != 0) return failed(path, "remove");
        return {};
    }

    Result<void> sync_directory(const fs::path& directory) override {
        const auto file = ZABD_TRY(open_with(directory, O_RDONLY | O_DIRECTORY, 0));
        return file->sync_all();
    }

    Result<std::vector<std::string>> list(const fs::path& directory) override {
        const FileCall call(directory);
        std::error_code error;
        std::vector<std::string> names;
        for (auto entry = fs::directory_iterator(directory, error); !error && entry != fs::directory_iterator();
             entry.increment(error)) {
            names.push_back(entry->path().filename().string());
        }
        if (error) return std::unexpected(system_error(error.value(), directory, "list"));
        std::sort(names.begin(), names.end());
        return names;
    }

    Result<EntryKind> kind_of(const fs::path& path) override {
        const FileCall call(path);
        const auto is_missing = [] { return errno == ENOENT || errno == ENOTDIR; };
        struct stat status{};
        if (::stat(path.c_str(), &status) == 0)
            return S_ISDIR(status.st_mode) ? EntryKind::kDirectory : EntryKind::kFile;
        if (is_missing() && ::lstat(path.c_str(), &status) == 0) return EntryKind::kBrokenLink;
        return is_missing() ? Result<EntryKind>(EntryKind::kMissing) : failed(path, "access");
    }

    Result<void> make_directory(const fs::path& path) override {
        const FileCall call(path);
        std::error_code error;
        fs::create_directory(path, error);
        if (error) return std::unexpected(system_error(error.value(), path, "create the directory"));
        return {};
    }

    /// overlayfs cannot rename a directory of an image's layer, but it can rename the files.
    Result<void> move_directory(const fs::path& from, const fs::path& to) override {
        const FileCall call(from);
        if (::rename(from.c_str(), to.c_str()) == 0) return {};
        if (errno != EXDEV && errno != ENOTEMPTY && errno != EEXIST) return failed(from, "rename");
        ZABD_TRY(make_directories(to));
        const auto names = ZABD_TRY(list(from));
        for (const auto& name : names) ZABD_TRY(rename(from / name, to / name));
        ZABD_TRY(sync_directory(to));
        if (::rmdir(from.c_str()) != 0) return failed(from, "remove");
        return {};
    }

    Result<void> remove_tree(const fs::path& path) override {
        const FileCall call(path);
        std::error_code error;
        fs::remove_all(path, error);
        if (error) return std::unexpected(system_error(error.value(), path, "remove"));
        return {};
    }

private:
    static Result<std::unique_ptr<File>> open_with(const fs::path& path, int flags, mode_t mode) {
        const FileCall call(path);
        const int descriptor = ::open(path.c_str(), flags | O_CLOEXEC, mode);
        if (descriptor < 0) return failed(path, "open");
        return std::make_unique<PosixFile>(descriptor, path);
    }
};

}  // namespace

Result<bool> Volume::exists(const fs::path& path) {
    const auto kind = ZABD_TRY(kind_of(path));
    return kind != EntryKind::kMissing;
}

Result<std::vector<std::string>> Volume::list_if_present(const fs::path& directory) {
    const auto kind = ZABD_TRY(kind_of(directory));
    return kind == EntryKind::kMissing || kind == EntryKind::kFile ? std::vector<std::string>() : list(directory);
}

Result<void> Volume::make_directories(const fs::path& path) {
    const auto kind = ZABD_TRY(kind_of(path));
    if (kind == EntryKind::kDirectory) return {};
    const auto parent = path.has_parent_path() ? path.parent_path() : fs::path(".");
    ZABD_TRY(make_directories(parent));
    ZABD_TRY(make_directory(path));
    return sync_directory(parent);
}

Volume& real_file_system() {
    static PosixFileSystem files;
    return files;
}

Result<std::string> read_contents(File& file, std::string buffer) {
    const auto size = ZABD_TRY(file.size());
    buffer.resize(size);
    const auto read = ZABD_TRY(file.read_at(0, buffer));
    buffer.resize(read);
    return buffer;
}

Result<std::string> read_file(FileSystem& files, const fs::path& path) {
    const auto file = ZABD_TRY(files.open_to_read(path));
    return read_contents(*file);
}

bool write_back_range(int descriptor, std::uint64_t offset, std::uint64_t bytes) {
    constexpr unsigned kWriteAndWait = SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER;
    if (::sync_file_range(descriptor, static_cast<off64_t>(offset), static_cast<off64_t>(bytes), kWriteAndWait) == 0)
        return true;
    // Other errors come from the disk. Linux reports them only once, so a second call would hide them.
    const bool unavailable = errno == ENOSYS || errno == EOPNOTSUPP || errno == EINVAL || errno == EPERM;
    return unavailable && ::fdatasync(descriptor) == 0;
}

Result<void> write_zeros(File& file, std::uint64_t begin, std::uint64_t end) {
    const std::string zeros(std::min<std::uint64_t>(kZerosAtOnce, end - begin), '\0');
    while (begin < end) {
        const auto size = std::min<std::uint64_t>(zeros.size(), end - begin);
        ZABD_TRY(file.write_at(begin, std::string_view(zeros).substr(0, size)));
        ZABD_TRY(file.write_back(begin, size));
        begin += size;
    }
    return {};
}

Result<void> replace_file(FileSystem& files, const fs::path& path, std::string_view content, bool secret) {
    const fs::path temporary = path.string() + ".tmp";
    const auto file = ZABD_TRY(files.create(temporary, secret));
    ZABD_TRY(file->write_at(0, content));
    ZABD_TRY(file->sync_all());
    ZABD_TRY(files.rename(temporary, path));
    return files.sync_directory(path.parent_path());
}

Error system_error(int error_number, const fs::path& path, std::string_view call) {
    const bool no_space = error_number == ENOSPC || error_number == EDQUOT;
    return {no_space ? ErrorKind::kNoSpace : ErrorKind::kIo,
            path.string() + ": cannot " + std::string(call) + ": " + std::generic_category().message(error_number)};
}

void stop_after_disk_error(std::string_view part, const Error& error) {
    fatal(std::string(part) + ": " + error.where +
          ". It is unknown what reached the disk, so this server stops: check the disk, then start the server again");
}

}  // namespace zabd::storage
