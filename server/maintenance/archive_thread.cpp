#include "server/maintenance/archive_thread.hpp"

#include "server/system/server_log.hpp"
#include "storage/backup/recovery_target.hpp"

#include <pthread.h>

#include <chrono>
#include <filesystem>

namespace zabd::server {
namespace {

Instant archive_clock() { return instant_of(std::chrono::steady_clock::now()); }

}  // namespace

ArchiveThread::ArchiveThread(DataAccess& access, ArchiveThreadOptions options)
    : access_(access),
      options_(std::move(options)),
      complete_at_(archive_clock()),
      thread_(std::async(std::launch::async, [this] { run(); })) {}

ArchiveThread::~ArchiveThread() {
    request_stop();
    thread_.wait();
}

void ArchiveThread::request_stop() {
    access_.stop();
    {
        const std::lock_guard lock(mutex_);
        ending_ = true;
    }
    wake_.notify_one();
}

void ArchiveThread::note_gap(const std::string& why) {
    log_warning("the archive has a gap {}. {} continues with a base backup", why, options_.key);
    const std::lock_guard lock(mutex_);
    ++stats_.gaps;
}

void ArchiveThread::run() noexcept {
    ::pthread_setname_np(::pthread_self(), "zabd-archive");
    const auto destination = options_.open(archive_clock(), [this](const std::string& why) { note_gap(why); });
    auto& archiver = *destination;
    if (const auto& position = archiver.position()) {
        const std::lock_guard lock(mutex_);
        complete_at_ -= std::max(Millis(std::to_underlying(backup::wall_clock()) - position->file.time_ms), Millis(0));
        zxid_ = position->file.zxid;
    }
    while (await_work(archiver.base_is_due() ? std::min(log_.due, base_.due) : log_.due)) {
        std::error_code ignored;  // the next file shows the error
        for (const auto& directory : options_.directories) std::filesystem::create_directory(directory, ignored);
        if (archive_clock() >= log_.due) write_log(archiver);
        if (archiver.base_is_due() && archive_clock() >= base_.due) write_base(archiver);
    }
}

bool ArchiveThread::await_work(Instant due) {
    std::unique_lock lock(mutex_);
    wake_.wait_for(lock, due - archive_clock(), [this] { return ending_ || !requests_.empty(); });
    if (!requests_.empty()) log_.due = base_.due = {};
    std::ranges::move(std::exchange(requests_, {}), std::back_inserter(waiting_));
    return !ending_;
}

void ArchiveThread::write_log(backup::Destination& archiver) {
    const auto began = archive_clock();
    const auto outcome = archiver.archive_log(began);
    conclude(log_, outcome, options_.log_interval, archiver);
    if (!outcome) return answer(std::unexpected(outcome.error()));
    if (!archiver.position()) return;
    answer(archiver.position()->file.zxid);
    const std::lock_guard lock(mutex_);
    complete_at_ = began;
}

/// Callers of archive_now() wait only for the first base backup, because no WAL can be archived before it.
void ArchiveThread::write_base(backup::Destination& archiver) {
    using enum backup::Destination::Pace;
    const bool is_first = !archiver.position();
    const auto outcome = archiver.continue_base(archive_clock(), waiting_.empty() ? kThrottled : kUnthrottled);
    const auto retry = base_.retry;
    conclude(base_, outcome, Millis(0), archiver);
    if (outcome && archiver.base_is_due()) base_.retry = retry;  // it may fail at its end again
    if (!outcome) answer(std::unexpected(outcome.error()));
    if (is_first && archiver.position()) log_.due = {};
}

void ArchiveThread::conclude(Task& task, const Result<void>& outcome, Millis pause,
                             const backup::Destination& archiver) {
    constexpr Millis kRetryFirst{100}, kRetryMax{60'000};
    const auto now = archive_clock();
    const bool failed = !outcome && outcome.error().code != ErrorKind::kInUse && !access_.stopping();
    task.retry = failed ? std::clamp(2 * task.retry, kRetryFirst, kRetryMax) : Millis(0);
    task.due = now + (outcome ? pause : std::max(task.retry, kRetryFirst));
    if (failed) note_failure(outcome.error().where, now);
    const bool is_well = outcome && log_.retry == Millis(0) && !archiver.base_is_due();
    if (is_well && std::exchange(logged_, {})) log_info("the archive is up to date again: {}", options_.key);

    const std::lock_guard lock(mutex_);
    if (is_well) failing_since_.reset();
    if (!archiver.position()) return;
    stats_.base_time_ms = archiver.position()->base_time_ms;
    zxid_ = archiver.position()->file.zxid;
}

void ArchiveThread::note_failure(const std::string& cause, Instant now) {
    constexpr Millis kSameLinePause{600'000}, kOtherLinePause{60'000};
    if (!logged_ || now - logged_->at >= (cause == logged_->cause ? kSameLinePause : kOtherLinePause)) {
        logged_ = Logged{now, cause};
        log_error("cannot archive, and will try again: {}", cause);
    }
    const std::lock_guard lock(mutex_);
    ++stats_.failures;
    failing_since_ = failing_since_.value_or(now);
    stats_.cause = options_.has_private_errors ? options_.key + " fails. See this server's log" : cause;
}

void ArchiveThread::answer(const Result<Zxid>& outcome) {
    for (const auto& done : std::exchange(waiting_, {})) done(outcome);
}

void ArchiveThread::archive_now(DataAccess::Archived done) {
    {
        const std::lock_guard lock(mutex_);
        requests_.push_back(std::move(done));
    }
    wake_.notify_one();
}

std::optional<Zxid> ArchiveThread::zxid() const {
    const std::lock_guard lock(mutex_);
    return zxid_;
}

ArchiveStats ArchiveThread::stats() const {
    const std::lock_guard lock(mutex_);
    auto stats = stats_;
    stats.lag_ms = (archive_clock() - complete_at_).count();
    if (failing_since_) {
        stats.failing_ms = (archive_clock() - *failing_since_).count();
    } else {
        stats.cause.clear();
    }
    return stats;
}

}  // namespace zabd::server
