#include "server/archive_thread.hpp"

#include "backup/moment.hpp"
#include "server/archive_command.hpp"

#include <spdlog/spdlog.h>

namespace zabd::server {

ArchiveThread::ArchiveThread(const Config& config, DataAccess& access)
    : config_(config),
      access_(access),
      source_(access.source(config.backup.mebibytes_per_second)),
      complete_at_(backup::wall_clock()),
      thread_([this] { run(); }) {}

ArchiveThread::~ArchiveThread() {
    access_.stop();
    thread_.join();
}

backup::ArchiverOptions ArchiveThread::options() {
    const auto& keys = config_.backup;
    const bool keeps_files = !keys.archive_directory.empty();
    const auto directory = keeps_files ? keys.archive_directory : config_.data_dir / "zabd" / "archive-outbox";
    const auto deliver = [this, directory](const backup::Name& name) -> Result<void> {
        const auto& command = config_.backup.archive_command;
        return command.empty() ? Result<void>()
                               : run_archive_command(command, directory / name.text(), access_.stopping());
    };
    const auto on_gap = [this](const std::string& why) {
        ++gaps_;
        spdlog::warn("the archive has a gap {}. It goes on with a new base", why);
    };
    return {.directory = directory,
            .position_file = config_.data_dir / "zabd" / "archive-position",
            .destination = keys.archive_directory.string() + "\n" + keys.archive_command,
            .base_interval = keys.base_interval,
            .keep_time = keys.keep_time,
            .keep_bases = keys.keep_bases,
            .keeps_files = keeps_files,
            .deliver = deliver,
            .on_gap = on_gap};
}

void ArchiveThread::run() {
    constexpr milliseconds kRetryFirst{100};
    constexpr milliseconds kRetryMax{60'000};
    const auto settings = options();
    std::error_code ignored;  // the next file shows the error
    if (!settings.keeps_files) std::filesystem::remove_all(settings.directory, ignored);
    backup::Archiver archiver(storage::real_file_system(), *source_, settings);
    if (archiver.position()) complete_at_ = WallTime{archiver.position()->file.time_ms};

    for (milliseconds pause{0}, retry = kRetryFirst; access_.sleep(pause);) {
        if (!settings.keeps_files) std::filesystem::create_directory(settings.directory, ignored);
        const auto began = backup::wall_clock();
        const auto outcome = archiver.step();
        if (archiver.position()) base_time_ms_ = archiver.position()->base_time_ms;
        if (outcome) complete_at_ = began;
        const bool not_serving = !outcome && (outcome.error().code == ErrorKind::kInUse || access_.stopping());
        if (!not_serving) report(outcome);
        retry = outcome || not_serving ? kRetryFirst : std::min(2 * retry, kRetryMax);
        pause = outcome ? config_.backup.log_interval : retry;
    }
}

void ArchiveThread::report(const Result<void>& outcome) {
    constexpr std::chrono::minutes kLinePause{10};
    if (outcome) {
        if (std::exchange(failure_logged_, {})) spdlog::info("the archive is up to date again");
        return;
    }
    ++failures_;
    const auto now = std::chrono::steady_clock::now();
    if (failure_logged_ && now - *failure_logged_ < kLinePause) return;
    failure_logged_ = now;
    spdlog::error("cannot archive, and will try again: {}", outcome.error().where);
}

ArchiveFigures ArchiveThread::figures() const {
    const auto lag_ms = std::to_underlying(backup::wall_clock()) - std::to_underlying(complete_at_.load());
    return {std::max<std::int64_t>(lag_ms, 0), base_time_ms_, failures_, gaps_};
}

}  // namespace zabd::server
