#include "storage/checkpoint/stable_checkpoint.hpp"

#include "storage/checkpoint/lmdb_loading.hpp"
#include "storage/disk/file.hpp"

#include <fcntl.h>
#include <sys/inotify.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdio>

namespace zabd::storage {

namespace {

constexpr Millis kStableRetry = std::chrono::minutes(1);

/// Empties the queue.
bool has_events(const Descriptor& events) {
    std::array<char, 4096> buffer{};
    bool any = false;
    while (::read(events.get(), buffer.data(), buffer.size()) > 0) any = true;
    return any;
}

}  // namespace

void StableCheckpoint::update(const CheckpointMeta& checkpoint, Instant now) {
    if (!log_) return;
    if (!std::exchange(looked_, true)) find_file(checkpoint, now);
    measure_spare_space(checkpoint);
    note_readers(now);
    policy_.expire(log_->begin, log_->bytes, interval_bytes(checkpoint), now);
    if (has_file_ && (!policy_.current() || !real_file_system().exists(file()).value_or(true))) remove_file(now);
    if (const auto space = check_space(0); !space) {
        if (!policy_.has_former()) {
            remove_file(now);
            problem_ = space.error().where;
        }
        policy_.forget_former();
    }
}

/// The checkpoint's file may grow by twice its records, and a copy takes them once more. Disks of the same size count as
/// one.
void StableCheckpoint::measure_spare_space(const CheckpointMeta& checkpoint) {
    std::error_code unknown;
    const auto data = std::filesystem::space(options_.directory.parent_path(), unknown);
    const auto log = std::filesystem::space(options_.log_directory, unknown);
    const std::uint64_t available = unknown ? 0 : log.available;
    const std::uint64_t needed = log.capacity == data.capacity ? 3 * checkpoint.dense_bytes : 0;
    log_disk_spare_bytes_ = available - std::min(available, needed);
}

/// Until the first file is written, the empty tree takes its place, if the log begins there.
void StableCheckpoint::find_file(const CheckpointMeta& checkpoint, Instant now) {
    const auto zxid = zxid_of_closed_checkpoint(options_.directory, checkpoint.identity);
    has_file_ = zxid && *zxid <= checkpoint.zxid;
    if (!has_file_) remove_file(now);
    policy_.set_current(StablePolicy::Base{.zxid = has_file_ ? *zxid : Zxid{}}, now);
    if (has_file_) watch_file();
}

void StableCheckpoint::remove_file(Instant now) {
    std::error_code ignored;  // a file that stays is harmless: no log continues it
    std::filesystem::remove(file(), ignored);
    has_file_ = false;
    policy_.set_current(std::nullopt, now);
}

bool StableCheckpoint::renew_if_due(const CheckpointMeta& checkpoint, Instant now) {
    if (!looked_ || now < retry_at_) return false;
    if (has_file_ && !policy_.due(checkpoint.zxid, log_->bytes, interval_bytes(checkpoint))) return false;
    const auto space = check_space(checkpoint.dense_bytes + checkpoint.dense_bytes / 4 + options_.segment_bytes);
    if (!space && !has_file_) problem_ = space.error().where;
    return space.has_value();
}

Result<void> StableCheckpoint::replace(const std::filesystem::path& copy, Zxid zxid, Instant now) {
    const auto fresh = copy / file().filename();
    ZABD_TRY(real_file_system().make_directories(options_.directory));
    // After an exchange the former file can be freed in slices. No fsync follows: after a power cut either file will do.
    if (::renameat2(AT_FDCWD, fresh.c_str(), AT_FDCWD, file().c_str(), RENAME_EXCHANGE) != 0)
        ZABD_TRY(real_file_system().rename(fresh, file()));
    note_readers(now);
    policy_.set_current(StablePolicy::Base{zxid, log_->bytes}, now);
    has_file_ = true;
    problem_.clear();
    watch_file();
    return {};
}

void StableCheckpoint::note_failure(const Error& reason, Instant now) {
    retry_at_ = now + kStableRetry;
    if (!has_file_) problem_ = reason.where;
}

StableStats StableCheckpoint::stats() const {
    if (!looked_) return {};
    const auto oldest = policy_.oldest();
    return {.log_needed = oldest ? oldest->zxid : kZxidUnknown,
            .log_bytes = oldest ? log_->bytes - oldest->log_bytes : 0,
            .problem = problem_,
            .log_disk_spare_bytes = log_disk_spare_bytes_};
}

std::uint64_t StableCheckpoint::interval_bytes(const CheckpointMeta& checkpoint) const {
    return std::max(checkpoint.dense_bytes, options_.segment_bytes);
}

/// `bytes_more`: on the checkpoint's disk.
Result<void> StableCheckpoint::check_space(std::uint64_t bytes_more) const {
    for (const auto& [directory, wanted] :
         {std::pair(options_.directory.parent_path(), options_.free_bytes_min + bytes_more),
          std::pair(options_.log_directory, options_.free_bytes_min)}) {
        std::error_code unknown;
        const auto available = std::filesystem::space(directory, unknown).available;
        if (!unknown && available < wanted)
            return failure(ErrorKind::kNoSpace, directory.string() + ": the stable checkpoint needs " +
                                                    std::to_string(wanted) + " free bytes, and the disk has " +
                                                    std::to_string(available) + ". Free some space");
    }
    return {};
}

void StableCheckpoint::watch_file() {
    if (!events_.valid()) events_ = Descriptor(::inotify_init1(IN_NONBLOCK | IN_CLOEXEC));
    if (watch_ >= 0) (void)::inotify_rm_watch(events_.get(), watch_);
    (void)has_events(events_);  // the end of a watch is one
    // Reads count too, for a copier that opened the file before this call.
    watch_ = ::inotify_add_watch(events_.get(), file().c_str(), IN_OPEN | IN_ACCESS);
}

void StableCheckpoint::note_readers(Instant now) {
    if (has_file_ && (watch_ < 0 || has_events(events_))) policy_.note_opened(now);
}

}  // namespace zabd::storage
