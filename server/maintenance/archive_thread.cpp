#include "server/maintenance/archive_thread.hpp"

#include "base/result.hpp"
#include "base/system/descriptor.hpp"
#include "base/text.hpp"
#include "server/system/server_log.hpp"
#include "storage/backup/recovery_target.hpp"
#include "storage/disk/file.hpp"

#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <chrono>
#include <csignal>
#include <filesystem>
#include <string_view>

namespace zabd::server {
namespace {

constexpr std::chrono::hours kArchiveCommandMax{1};

// The exit code comes with the output, because the runtime collects every child process that ends.
constexpr std::string_view kExitMark = "zabd-exit-code=";
constexpr const char* kReportingScript = R"(/bin/sh -c "$0"; echo "zabd-exit-code=$?")";
constexpr std::size_t kOutputBytesKept = 200;
constexpr int kStopCheckMs = 50;

std::string with_file_name(std::string_view command, const std::string& name) {
    std::string text;
    for (std::size_t at = 0; at < command.size(); ++at) {
        const auto two = command.substr(at, 2);
        const bool file = two == "%p" || two == "%f";
        text += file ? std::string_view(name) : two.substr(0, 1);
        if (file || two == "%%") ++at;
    }
    return text;
}

/// In a process group of its own, without this server's descriptors and signal settings.
Result<pid_t> spawn_shell(std::string command, const std::filesystem::path& directory, int output) {
    posix_spawn_file_actions_t actions;
    ::posix_spawn_file_actions_init(&actions);
    ::posix_spawn_file_actions_adddup2(&actions, output, STDOUT_FILENO);
    ::posix_spawn_file_actions_adddup2(&actions, output, STDERR_FILENO);
    ::posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
    ::posix_spawn_file_actions_addclosefrom_np(&actions, STDERR_FILENO + 1);
    ::posix_spawn_file_actions_addchdir_np(&actions, directory.c_str());

    posix_spawnattr_t attributes;
    sigset_t signals;
    ::posix_spawnattr_init(&attributes);
    ::sigemptyset(&signals);
    ::posix_spawnattr_setsigmask(&attributes, &signals);
    ::sigaddset(&signals, SIGPIPE);
    ::posix_spawnattr_setsigdefault(&attributes, &signals);
    ::posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF);

    std::string shell = "/bin/sh", flag = "-c", script = kReportingScript;
    char* const arguments[] = {shell.data(), flag.data(), script.data(), command.data(), nullptr};
    pid_t process = 0;
    const int error = ::posix_spawn(&process, shell.c_str(), &actions, &attributes, arguments, environ);
    ::posix_spawnattr_destroy(&attributes);
    ::posix_spawn_file_actions_destroy(&actions);
    if (error != 0) return std::unexpected(storage::system_error(error, directory, "run zabd.archive.command"));
    return process;
}

/// The end of the output. Without kExitMark if the shell did not come to its end.
std::string await_output(pid_t process, int pipe, const std::atomic<bool>& stopping) {
    const auto deadline = std::chrono::steady_clock::now() + kArchiveCommandMax;
    std::string output;
    while (!output.contains(kExitMark) || !output.ends_with('\n')) {
        if (stopping || std::chrono::steady_clock::now() > deadline) {
            ::kill(-process, SIGKILL);
            return output;
        }
        if (pollfd readable{pipe, POLLIN, 0}; ::poll(&readable, 1, kStopCheckMs) <= 0) continue;
        std::array<char, 4096> buffer{};
        const auto count = ::read(pipe, buffer.data(), buffer.size());
        if (count <= 0) break;
        output.append(buffer.data(), count);
        output.erase(0, output.size() - std::min(output.size(), kOutputBytesKept));
    }
    return output;
}

/// Runs zabd.archive.command for one file.
///
/// /bin/sh runs the command in the file's directory. %p and %f become the file's name, in which no character has a
/// meaning for the shell; %% becomes %.
///
/// Time      The command and its children are killed after kArchiveCommandMax, or when `stopping` is set.
/// Errors    ErrorKind::kIo with the exit code and the end of the command's output, but not the command: it may have a
///           password.
Result<void> run_archive_command(std::string_view command, const std::filesystem::path& file,
                                 const std::atomic<bool>& stopping) {
    int ends[2];
    if (::pipe2(ends, O_CLOEXEC) != 0) return std::unexpected(storage::system_error(errno, file, "open a pipe"));
    const Descriptor read_end(ends[0]);
    Descriptor write_end(ends[1]);
    const std::string name = file.filename();
    const auto process = spawn_shell(with_file_name(command, name), file.parent_path(), write_end.get());
    write_end.close();
    if (!process) return std::unexpected(process.error());
    const auto output = await_output(*process, read_end.get(), stopping);
    ::waitpid(*process, nullptr, 0);

    const auto mark = output.rfind(kExitMark);
    const auto code =
        mark == output.npos ? "" : trimmed(std::string_view(output).substr(mark + kExitMark.size()), "\n");
    if (code == "0") return {};
    const auto how = code.empty() ? "did not finish" : "ended with code " + printable(code);
    return failure(ErrorKind::kIo, "zabd.archive.command " + how + " for " + name + ": " +
                                       printable(trimmed(output.substr(0, mark), "\n")));
}

Instant archive_clock() { return instant_of(std::chrono::steady_clock::now()); }

}  // namespace

std::filesystem::path archive_position_file(const Config& config) {
    return config.layout().file(storage::SideFile::kArchivePosition);
}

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
    const auto directory =
        keeps_files ? keys.archive_directory : config_.layout().file(storage::SideFile::kArchiveOutbox);
    const auto deliver = [this, directory](const backup::Name& name) -> Result<void> {
        return run_archive_command(config_.backup.archive_command, directory / name.text(), access_.stopping());
    };
    const auto on_gap = [this](const std::string& why) {
        log_warning("the archive has a gap {}. It continues with a new base backup", why);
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

/// Callers of archive_now() wait only for the first base backup, because no WAL can be archived before it.
void ArchiveThread::write_base(backup::Archiver& archiver) {
    using enum backup::Archiver::Pace;
    const bool is_first = !archiver.position();
    const auto outcome = archiver.continue_base(archive_clock(), waiting_.empty() ? kThrottled : kUnthrottled);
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
        log_error("cannot archive, and will try again: {}", outcome.error().where);
    }
    if (outcome && log_.retry == Millis(0) && !archiver.base_is_due() && std::exchange(failure_logged_, {}))
        log_info("the archive is up to date again");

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
