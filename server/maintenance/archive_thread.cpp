#include "server/maintenance/archive_thread.hpp"

#include "backup/moment.hpp"
#include "server/maintenance/archive_command.hpp"

#include <pthread.h>
#include <spdlog/spdlog.h>

namespace zabd::server {
namespace {

Instant archive_clock() { return instant_of(std::chrono::steady_clock::now()); }

}  // namespace

std::filesystem::path archive_position_file(const Config& config) { return config.data_dir / "zabd/archive-position"; }

ArchiveThread::ArchiveThread(const Config& config, DataAccess& access)
    : config_(config),
      access_(access),
      source_(access.source(config.backup.mebibytes_per_second)),
      complete_at_(archive_clock()),
      thread_(std::async(std::launch::async, [this] { run(); })) {}

ArchiveThread::~ArchiveThread() {
    request_stop();
    thread_.wait();
}

bool ArchiveThread::stop() {
    constexpr std::chrono::seconds kEndMax{1};
    request_stop();
    const bool ended = thread_.wait_for(kEndMax) == std::future_status::ready;
    files_.revoke();
    return ended;
}

void ArchiveThread::request_stop() {
    access_.stop();
    {
        const std::lock_guard lock(mutex_);
        ending_ = true;
    }
    wake_.notify_one();
}

backup::ArchiverOptions ArchiveThread::options() {
    const auto& keys = config_.backup;
    const bool keeps_files = !keys.archive_directory.empty();
    const auto directory = keeps_files ? keys.archive_directory : config_.data_dir / "zabd" / "archive-outbox";
    const auto deliver = [this, directory](const backup::Name& name) -> Result<void> {
        return run_archive_command(config_.backup.archive_command, directory / name.text(), access_.stopping());
    };
    const auto on_gap = [this](const std::string& why) {
        spdlog::warn("the archive has a gap {}. It goes on with a new base", why);
        const std::lock_guard lock(mutex_);
        ++stats_.gaps;
    };
    return {.directory = directory,
            .position_file = archive_position_file(config_),
            .destination = keys.archive_directory.string() + "\n" + keys.archive_command,
            .bases = {keys.base_interval, keys.keep_time, keys.keep_bases},
            .keeps_files = keeps_files,
            .deliver = keys.archive_command.empty() ? nullptr : std::function(deliver),
            .on_gap = on_gap};
}

void ArchiveThread::run() noexcept {
    ::pthread_setname_np(::pthread_self(), "zabd-archive");
    const auto settings = options();
    backup::Archiver archiver(files_, *source_, settings, archive_clock());
    if (const auto& position = archiver.position()) {
        const std::lock_guard lock(mutex_);
        complete_at_ -= std::max(Millis(std::to_underlying(backup::wall_clock()) - position->file.time_ms), Millis(0));
        zxid_ = position->file.zxid;
    }
    while (await_work(archiver.base_is_due() ? std::min(log_.due, base_.due) : log_.due)) {
        std::error_code ignored;  // the next file shows the error
        if (!settings.keeps_files) std::filesystem::create_directory(settings.directory, ignored);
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

void ArchiveThread::write_log(backup::Archiver& archiver) {
    const auto began = archive_clock();
    const auto outcome = archiver.archive_log(began);
    conclude(log_, outcome, config_.backup.log_interval, archiver);
    if (!outcome) return answer(std::unexpected(outcome.error()));
    if (!archiver.position()) return;
    answer(archiver.position()->file.zxid);
    const std::lock_guard lock(mutex_);
    complete_at_ = began;
}

/// Somebody waits only for a base without which there are no logs.
void ArchiveThread::write_base(backup::Archiver& archiver) {
    using enum backup::Archiver::Pace;
    const bool is_first = !archiver.position();
    const auto outcome = archiver.continue_base(archive_clock(), waiting_.empty() ? kUsual : kHurried);
    const auto retry = base_.retry;
    conclude(base_, outcome, Millis(0), archiver);
    if (outcome && archiver.base_is_due()) base_.retry = retry;  // it may fail at its end again
    if (!outcome) answer(std::unexpected(outcome.error()));
    if (is_first && archiver.position()) log_.due = {};
}

void ArchiveThread::conclude(Task& task, const Result<void>& outcome, Millis pause, const backup::Archiver& archiver) {
    constexpr Millis kRetryFirst{100}, kRetryMax{60'000}, kLinePause{600'000};
    const auto now = archive_clock();
    const bool failed = !outcome && outcome.error().code != ErrorKind::kInUse && !access_.stopping();
    task.retry = failed ? std::clamp(2 * task.retry, kRetryFirst, kRetryMax) : Millis(0);
    task.due = now + (outcome ? pause : std::max(task.retry, kRetryFirst));
    if (failed && (!failure_logged_ || now - *failure_logged_ >= kLinePause)) {
        failure_logged_ = now;
        spdlog::error("cannot archive, and will try again: {}", outcome.error().where);
    }
    if (outcome && log_.retry == Millis(0) && !archiver.base_is_due() && std::exchange(failure_logged_, {}))
        spdlog::info("the archive is up to date again");

    const std::lock_guard lock(mutex_);
    stats_.failures += failed ? 1 : 0;
    if (!archiver.position()) return;
    stats_.base_time_ms = archiver.position()->base_time_ms;
    zxid_ = archiver.position()->file.zxid;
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
    return stats;
}

}  // namespace zabd::server
