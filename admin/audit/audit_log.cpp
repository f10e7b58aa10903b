#include "admin/audit/audit_log.hpp"

#include "base/pressure.hpp"
#include "server/process.hpp"
#include "storage/disk/file.hpp"

#include <pthread.h>
#include <spdlog/pattern_formatter.h>
#include <spdlog/sinks/rotating_file_sink.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <condition_variable>
#include <deque>
#include <fstream>
#include <mutex>
#include <thread>
#include <utility>

namespace zabd::admin {
namespace {

constexpr QueueLevels kAuditLagRecords{.usual = 16 << 10, .full = 128 << 10};  // a crash would lose them
constexpr QueueLevels kAuditLagBytes{.usual = AuditLog::kWaitingBytesMax / 16, .full = AuditLog::kWaitingBytesMax / 4};
/// Records are collected for so long, because waking the thread and writing cost far more than formatting one.
constexpr std::chrono::milliseconds kAuditLinger{5};
constexpr std::size_t kAuditWriteBytes = 64 << 10;

/// True if the last line is incomplete, after a crash or on a full disk.
bool ends_in_partial_line(const std::filesystem::path& file) {
    std::ifstream in(file, std::ios::binary | std::ios::ate);
    if (!in || in.tellg() == std::ifstream::pos_type{0}) return false;
    in.seekg(-1, std::ios::end);
    return in.get() != '\n';
}

/// spdlog's exceptions do not tell why a file cannot be created. If it can be now, space was freed meanwhile.
bool lacks_space_for(const std::filesystem::path& file) {
    std::error_code error;
    if (file.has_parent_path()) std::filesystem::create_directories(file.parent_path(), error);
    if (!error && !std::ofstream(file, std::ios::app)) error.assign(errno, std::generic_category());
    return !error || storage::system_error(error.value(), file, "create").code == ErrorKind::kNoSpace;
}

}  // namespace

// --- the thread ------------------------------------------------------------------------------------------------------

class AuditLog::Worker {
public:
    explicit Worker(const server::AuditConfig& config);
    ~Worker();

    void push(std::span<const core::Audited> records);
    void reopen();

    std::atomic<std::uint64_t> written = 0;
    std::atomic<std::uint64_t> dropped = 0;
    // Of the queue, and of what the thread has taken from it but not written yet.
    std::atomic<std::size_t> unwritten = 0;
    std::atomic<std::size_t> unwritten_bytes = 0;

private:
    void run();
    void reopen_file();
    void write(std::deque<AuditBatch>& batches);
    void add_line(std::string_view line);
    void write_lines();
    void on_write_failure(const std::string& why, std::uint64_t lost);

    using Sink = spdlog::sinks::rotating_file_sink_st;
    /// Throws spdlog_ex, and then keeps the file that was open.
    void open();

    const server::AuditConfig config_;
    std::unique_ptr<Sink> sink_;  // used only by the thread, as are the next members. nullptr: it must be opened
    std::string lines_;           // for the next write
    bool failing_ = false;
    std::uint64_t dropped_reported_ = 0;

    std::mutex mutex_;
    std::condition_variable wake_;
    std::deque<AuditBatch> waiting_;
    bool reopening_ = false;
    bool ending_ = false;
    std::thread thread_;
};

void AuditLog::Worker::open() {
    sink_ = std::make_unique<Sink>(config_.file.string(), config_.file_bytes_max, config_.files_max);
    sink_->set_formatter(std::make_unique<spdlog::pattern_formatter>("%v", spdlog::pattern_time_type::utc, ""));
    lines_ = ends_in_partial_line(config_.file) ? "\n" : "";
}

AuditLog::Worker::Worker(const server::AuditConfig& config) : config_(config) {
    try {
        open();
    } catch (const spdlog::spdlog_ex& error) {
        if (!lacks_space_for(config.file)) throw;
        on_write_failure(error.what(), 0);
    }
    thread_ = std::thread([this] { run(); });
}

AuditLog::Worker::~Worker() {
    {
        const std::lock_guard lock(mutex_);
        ending_ = true;
    }
    wake_.notify_one();
    thread_.join();
}

void AuditLog::Worker::push(std::span<const core::Audited> records) {
    {
        const std::lock_guard lock(mutex_);
        const bool notified = !waiting_.empty();
        std::size_t added = notified ? waiting_.back().add(records) : 0;
        for (; added < records.size() && unwritten_bytes < kWaitingBytesMax; unwritten_bytes += AuditBatch::kBytes)
            added += waiting_.emplace_back().add(records.subspan(added));
        unwritten += added;
        dropped += records.size() - added;
        if (notified) return;
    }
    wake_.notify_one();
}

void AuditLog::Worker::reopen() {
    {
        const std::lock_guard lock(mutex_);
        reopening_ = true;
    }
    wake_.notify_one();
}

void AuditLog::Worker::run() {
    ::pthread_setname_np(::pthread_self(), "zabd-audit");
    std::deque<AuditBatch> batches;
    for (bool ending = false; !ending;) {
        bool reopening = false;
        {
            std::unique_lock lock(mutex_);
            wake_.wait(lock, [this] { return ending_ || reopening_ || !waiting_.empty(); });
            wake_.wait_for(lock, kAuditLinger, [this] { return ending_ || reopening_; });
            std::swap(batches, waiting_);
            reopening = std::exchange(reopening_, false);
            ending = ending_;
        }
        write(batches);
        if (reopening) reopen_file();
    }
}

void AuditLog::Worker::reopen_file() {
    try {
        open();
        spdlog::info("audit log: opened {} anew", config_.file.string());
    } catch (const spdlog::spdlog_ex& error) {
        spdlog::error("audit log: {}; records still go to the file that was open before", error.what());
    }
}

void AuditLog::Worker::write(std::deque<AuditBatch>& batches) {
    std::uint64_t count = 0;
    const auto release_first = [&] {
        count += batches.front().count();
        unwritten -= batches.front().count();
        unwritten_bytes -= AuditBatch::kBytes;
        batches.pop_front();
    };
    try {
        if (!sink_) open();
        for (; !batches.empty(); release_first())
            batches.front().for_each_line([this](std::string_view line) { add_line(line); });
        const auto lost = dropped.load();
        if (lost != dropped_reported_) add_line(dropped_line(lost - dropped_reported_, server::wall_now()));
        write_lines();
        sink_->flush();
        if (lost != dropped_reported_)
            spdlog::warn("audit log: dropped records count={} total={}", lost - dropped_reported_, lost);
        dropped_reported_ = lost;
        written += count;
        if (std::exchange(failing_, false)) spdlog::info("audit log: can be written again");
    } catch (const spdlog::spdlog_ex& error) {
        while (!batches.empty()) release_first();
        on_write_failure(error.what(), count);
    }
}

/// A file is rotated before the write that would exceed its size, so a write must be small beside that.
void AuditLog::Worker::add_line(std::string_view line) {
    lines_ += line;
    if (lines_.size() >= std::min(kAuditWriteBytes, config_.file_bytes_max / 64)) write_lines();
}

void AuditLog::Worker::write_lines() {
    if (!lines_.empty()) sink_->log({spdlog::log_clock::time_point(), {}, {}, spdlog::level::info, lines_});
    lines_.clear();
}

/// Some of the `lost` records may have reached the file.
void AuditLog::Worker::on_write_failure(const std::string& why, std::uint64_t lost) {
    dropped += lost;
    sink_.reset();  // after a failed rotation it has no file, and never opens one again
    if (!std::exchange(failing_, true))
        spdlog::error("audit log: {}; dropping records until the file can be written", why);
}

// --- any thread ------------------------------------------------------------------------------------------------------

AuditLog::AuditLog(server::AuditConfig config) : config_(std::move(config)) {}
AuditLog::~AuditLog() = default;

Result<std::unique_ptr<AuditLog>> AuditLog::open(const server::Config& config) {
    auto audit = config.audit;
    if (audit.file.empty()) audit.file = config.data_dir / "audit.log";
    std::unique_ptr<AuditLog> log(new AuditLog(std::move(audit)));
    if (!log->config_.enabled) return log;
    try {
        log->worker_ = std::make_unique<Worker>(log->config_);
    } catch (const spdlog::spdlog_ex& error) {
        return failure(ErrorKind::kIo, log->config_.file.string() + ": cannot open the audit log: " + error.what());
    }
    return log;
}

void AuditLog::write(std::span<const core::Audited> records) {
    if (worker_) worker_->push(records);
}

int AuditLog::pressure_percent() const {
    if (!worker_) return 0;
    return std::max(zabd::pressure_percent(worker_->unwritten, kAuditLagRecords),
                    zabd::pressure_percent(worker_->unwritten_bytes, kAuditLagBytes));
}

void AuditLog::reopen() {
    if (worker_) worker_->reopen();
}

std::uint64_t AuditLog::written_count() const { return worker_ ? worker_->written.load() : 0; }
std::uint64_t AuditLog::dropped_count() const { return worker_ ? worker_->dropped.load() : 0; }

}  // namespace zabd::admin
