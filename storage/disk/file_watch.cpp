#include "storage/disk/file_watch.hpp"

#include "base/system/descriptor.hpp"
#include "base/system/file_call.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <map>
#include <optional>
#include <thread>
#include <utility>

namespace zabd::storage {

namespace fs = std::filesystem;

namespace {

constexpr std::size_t kSampleBytes = 64;  // each write of the log and the hard state has a checksum in them

struct FileSample {
    std::uint64_t offset = 0;
    std::string bytes;
};

/// Other errors, such as a lack of descriptors, say nothing about the file.
bool means_removed(int error_number) { return error_number == ENOENT || error_number == ENOTDIR; }

std::optional<std::string> bytes_at(const fs::path& path, std::uint64_t offset, std::size_t size) {
    if (size == 0) return "";
    const Descriptor descriptor(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
    if (!descriptor.valid()) return std::nullopt;
    (void)::posix_fadvise(descriptor.get(), 0, 0, POSIX_FADV_RANDOM);  // reading ahead would get in the log's way
    std::string bytes(size, '\0');
    const auto read = ::pread(descriptor.get(), bytes.data(), size, static_cast<off_t>(offset));
    if (read < 0) return std::nullopt;
    bytes.resize(static_cast<std::size_t>(read));
    return bytes;
}

}  // namespace

struct FileWatch::Expected {
    struct stat status{};
    FileSample newest;
    FileSample seen;             // `newest` at the last look. A write that follows a copy cannot hide that copy
    std::uint64_t revision = 0;  // incremented before our own changes invalidate the fields above

    /// Says how the file has changed; empty if it has not.
    [[nodiscard]] std::string_view difference_to(const fs::path& path) const {
        const FileCall call(path);
        const auto is_gone = [&](const FileSample& sample) {
            return bytes_at(path, sample.offset, sample.bytes.size()).value_or(sample.bytes) != sample.bytes;
        };
        const bool differs = is_gone(newest) || (seen.bytes != newest.bytes && is_gone(seen));
        // After the reads, so that a file which is replaced meanwhile does not count as overwritten.
        struct stat now{};
        if (::stat(path.c_str(), &now) != 0) return means_removed(errno) ? "removed" : "";
        if (now.st_dev != status.st_dev || now.st_ino != status.st_ino) return "replaced";
        return differs || now.st_size < status.st_size ? "overwritten" : "";
    }

    /// Before a write at this offset. An append keeps the samples. They are in ascending order, so this also covers an
    /// older one that a look is comparing now.
    void forget_from(std::uint64_t offset) {
        if (newest.bytes.empty() || offset >= newest.offset + newest.bytes.size()) return;
        newest = seen = {};
        ++revision;
    }
};

class FileWatch::WatchedFile final : public File {
public:
    WatchedFile(std::unique_ptr<File> file, Entry entry, std::mutex& mutex)
        : file_(std::move(file)), entry_(std::move(entry)), mutex_(mutex) {}

    Result<void> write_at(std::uint64_t offset, std::string_view content) override {
        {
            const std::lock_guard lock(mutex_);
            entry_->forget_from(offset);
        }
        auto written = file_->write_at(offset, content);
        unsynced_.offset = offset;
        unsynced_.bytes = content.substr(0, written ? kSampleBytes : 0);
        return written;
    }
    Result<void> sync_data() override { return after_sync(file_->sync_data()); }
    Result<void> sync_all() override { return after_sync(file_->sync_all()); }
    void track(std::uint64_t offset, std::string_view content) override {
        const std::lock_guard lock(mutex_);
        entry_->newest.offset = offset;
        entry_->newest.bytes = content.substr(0, kSampleBytes);
    }

    Result<std::size_t> read_at(std::uint64_t offset, std::span<char> into) override {
        return file_->read_at(offset, into);
    }
    Result<void> allocate(std::uint64_t bytes) override { return file_->allocate(bytes); }
    Result<void> write_back(std::uint64_t offset, std::uint64_t bytes) override {
        return file_->write_back(offset, bytes);
    }
    Result<std::uint64_t> size() override { return file_->size(); }
    void drop_cache() override { file_->drop_cache(); }
    void read_ahead() override { file_->read_ahead(); }
    void bypass_cache() override { file_->bypass_cache(); }

private:
    Result<void> after_sync(Result<void> synced) {
        if (synced && !unsynced_.bytes.empty()) track(unsynced_.offset, unsynced_.bytes);
        unsynced_.bytes.clear();
        return synced;
    }

    std::unique_ptr<File> file_;
    Entry entry_;
    std::mutex& mutex_;
    FileSample unsynced_;
};

void FileWatch::start() {
    worker_.post([this] {
        while (check() && worker_.sleep(kInterval)) {
        }
    });
}

Result<void> FileWatch::check(const fs::path& place) {
    for (const auto& path : watched_in(place)) check_file(path);
    return alarmed_ ? failure(ErrorKind::kCorrupt, finding()) : Result<void>();
}

std::string FileWatch::finding() const {
    const std::lock_guard lock(mutex_);
    return finding_;
}

std::vector<fs::path> FileWatch::watched_in(const fs::path& place) const {
    const std::lock_guard lock(mutex_);
    std::vector<fs::path> paths;
    for (auto at = entries_.lower_bound(place); at != entries_.end(); ++at) {
        if (std::ranges::mismatch(place, at->first).in1 != place.end()) break;
        paths.push_back(at->first);
    }
    return paths;
}

void FileWatch::check_file(const fs::path& path) {
    std::unique_lock lock(mutex_);
    const auto found = entries_.find(path);
    if (found == entries_.end()) return;
    const auto entry = found->second;
    const auto expected = *entry;  // NOLINT(performance-unnecessary-copy-initialization): read without the lock
    entry->seen = entry->newest;
    lock.unlock();
    const auto difference = expected.difference_to(path);
    lock.lock();
    if (!difference.empty() && entry->revision == expected.revision) alarm(path, difference);
}

void FileWatch::alarm(const fs::path& path, std::string_view what) {
    if (finding_.empty()) finding_ = path.string() + ": was " + std::string(what) + " while the server ran";
    alarmed_ = true;
}

FileWatch::Entry FileWatch::add(const fs::path& path, const Entry& renamed) {
    struct stat status{};
    const int error = ::stat(path.c_str(), &status) == 0 ? 0 : errno;
    auto entry = renamed ? renamed : std::make_shared<Expected>();
    const std::lock_guard lock(mutex_);
    if (means_removed(error)) alarm(path, "removed");
    entry->status = status;
    return error != 0 ? entry : entries_.try_emplace(path, entry).first->second;
}

FileWatch::Entry FileWatch::untrack(const fs::path& path) {
    check_file(path);
    const std::lock_guard lock(mutex_);
    const auto taken = entries_.extract(path);
    if (!taken) return nullptr;
    ++taken.mapped()->revision;
    return taken.mapped();
}

void FileWatch::track(const fs::path& path, std::size_t bytes) {
    check_file(path);
    const auto entry = add(path);
    const FileSample sample{0, bytes_at(path, 0, bytes).value_or("")};
    const std::lock_guard lock(mutex_);
    entry->newest = entry->seen = sample;
    ++entry->revision;
}

void FileWatch::release(const fs::path& place) {
    for (const auto& path : watched_in(place)) untrack(path);
}

// --- the server's own calls ------------------------------------------------------------------------------------------

template <class Call>
auto FileWatch::unless_alarmed(const Call& call) -> decltype(call()) {
    if (!alarmed_)
        if (auto done = call(); done || check()) return done;
    return failure(ErrorKind::kNoSpace, finding());
}

Result<std::unique_ptr<File>> FileWatch::open(const fs::path& path) {
    auto file = unless_alarmed([&] { return real_file_system().open(path); });
    if (!file) return file;
    return std::make_unique<WatchedFile>(std::move(*file), add(path), mutex_);
}

Result<std::unique_ptr<File>> FileWatch::open_to_read(const fs::path& path) {
    check_file(path);  // so that the alarm comes before the reader's error
    return real_file_system().open_to_read(path);
}

Result<std::unique_ptr<File>> FileWatch::create(const fs::path& path, bool secret) {
    untrack(path);
    auto file = unless_alarmed([&] { return real_file_system().create(path, secret); });
    if (!file) return file;
    return std::make_unique<WatchedFile>(std::move(*file), add(path), mutex_);
}

Result<void> FileWatch::rename(const fs::path& from, const fs::path& to) {
    const auto moved = untrack(from), replaced = untrack(to);
    return unless_alarmed([&] {
        auto renamed = real_file_system().rename(from, to);
        if (moved) add(renamed ? to : from, moved);
        if (replaced && !renamed) add(to, replaced);
        return renamed;
    });
}

Result<void> FileWatch::remove(const fs::path& path) {
    const auto entry = untrack(path);
    return unless_alarmed([&] {
        auto removed = real_file_system().remove(path);
        if (entry && !removed) add(path, entry);
        return removed;
    });
}

Result<void> FileWatch::sync_directory(const fs::path& directory) {
    return unless_alarmed([&] { return real_file_system().sync_directory(directory); });
}

Result<std::vector<std::string>> FileWatch::list(const fs::path& directory) {
    return unless_alarmed([&] { return real_file_system().list(directory); });
}

Result<EntryKind> FileWatch::kind_of(const fs::path& path) {
    return unless_alarmed([&] { return real_file_system().kind_of(path); });
}

Result<void> FileWatch::make_directory(const fs::path& path) {
    return unless_alarmed([&] { return real_file_system().make_directory(path); });
}

Result<void> FileWatch::move_directory(const fs::path& from, const fs::path& to) {
    release(from);
    return unless_alarmed([&] { return real_file_system().move_directory(from, to); });
}

Result<void> FileWatch::remove_tree(const fs::path& path) {
    release(path);
    return unless_alarmed([&] { return real_file_system().remove_tree(path); });
}

void wait_for_quiescence(const std::vector<fs::path>& directories) {
    constexpr std::chrono::milliseconds kQuiet{250};
    constexpr auto kLooksMax = std::chrono::seconds(10) / kQuiet;
    const auto look = [&] {
        std::map<fs::path, fs::file_time_type> times;
        std::error_code error, ignored;
        for (const auto& directory : directories)
            for (fs::recursive_directory_iterator at(directory, error), end; !error && at != end; at.increment(error))
                times[at->path()] = at->last_write_time(ignored);
        return times;
    };
    auto now = look();
    for (int looks = 0; looks < kLooksMax; ++looks) {
        std::this_thread::sleep_for(kQuiet);
        if (const auto before = std::exchange(now, look()); before == now) return;
    }
}

}  // namespace zabd::storage
