#include "admin/audit/audit_log.hpp"

#include "admin/json_text.hpp"
#include "base/number.hpp"
#include "base/pressure.hpp"
#include "base/system/descriptor.hpp"
#include "base/system/file_call.hpp"
#include "base/text.hpp"
#include "server/system/process.hpp"
#include "server/system/server_log.hpp"
#include "storage/disk/file.hpp"
#include "znode/path.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <nlohmann/json.hpp>
#include <pthread.h>
#include <spdlog/pattern_formatter.h>
#include <spdlog/sinks/rotating_file_sink.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <condition_variable>
#include <deque>
#include <fstream>
#include <future>
#include <limits>
#include <mutex>
#include <thread>
#include <utility>

namespace zabd::admin {
namespace {

using nlohmann::json;

constexpr QueueLevels kAuditLagRecords{.usual = 16 << 10, .full = 128 << 10};  // a crash would lose them
constexpr QueueLevels kAuditLagBytes{.usual = AuditLog::kWaitingBytesMax / 16, .full = AuditLog::kWaitingBytesMax / 4};
/// Records are batched for this long, because waking the thread and writing cost far more than formatting a record.
constexpr std::chrono::milliseconds kAuditLinger{5};
constexpr std::chrono::seconds kAuditOpenWaitMax{1};  // in a hot restart, the clients wait meanwhile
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

// --- search ----------------------------------------------------------------------------------------------------------
// Searches the audit log backwards through its files, a limited number of bytes at a time.
//
// Format    A cursor is "<inode>:<offset>": all lines that begin at this offset or later were searched. A rotated file
//           keeps its inode. If the file no longer exists, older records do not exist either.

constexpr std::size_t kWindowBytes = 256 << 10;

/// An open log file.
class File {
public:
    explicit File(const std::filesystem::path& path) : descriptor_(::open(path.c_str(), O_RDONLY | O_CLOEXEC)) {
        struct stat status{};
        if (!descriptor_.valid() || ::fstat(descriptor_.get(), &status) != 0) return;
        inode_ = status.st_ino;
        size_ = static_cast<std::uint64_t>(status.st_size);
    }

    [[nodiscard]] std::uint64_t inode() const { return inode_; }  // 0: the file could not be opened
    [[nodiscard]] std::uint64_t size() const { return size_; }
    [[nodiscard]] std::string read(std::uint64_t begin, std::uint64_t end) const {
        std::string bytes(end - begin, '\0');
        std::size_t done = 0;
        while (done < bytes.size()) {
            const auto got =
                ::pread(descriptor_.get(), bytes.data() + done, bytes.size() - done, static_cast<off_t>(begin + done));
            if (got <= 0) break;
            done += static_cast<std::size_t>(got);
        }
        bytes.resize(done);
        return bytes;
    }

private:
    Descriptor descriptor_;
    std::uint64_t inode_ = 0;
    std::uint64_t size_ = 0;
};

/// File names after rotation: audit.log, audit.1.log and so on.
std::filesystem::path rotated_name(const std::filesystem::path& file, std::size_t index) {
    if (index == 0) return file;
    return file.parent_path() / fmt::format("{}.{}{}", file.stem().string(), index, file.extension().string());
}

/// Takes a file from all other users if everybody has access. Access for a group alone is the operator's choice.
void close_to_others(const std::filesystem::path& file) {
    struct stat found{};
    if (::stat(file.c_str(), &found) == 0 && S_ISREG(found.st_mode) && (found.st_mode & S_IRWXO) != 0)
        ::chmod(file.c_str(), found.st_mode & S_IRWXU);
}

/// spdlog would create the file as the umask says. A group that may read the last rotated file may read this one too.
/// Errors are left to spdlog, which opens the file next.
void create_privately(const std::filesystem::path& file) {
    std::error_code ignored;
    if (file.has_parent_path()) std::filesystem::create_directories(file.parent_path(), ignored);
    const Descriptor created(::open(file.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR));
    if (!created.valid()) return;
    struct stat last{};
    if (::stat(rotated_name(file, 1).c_str(), &last) == 0 && (last.st_mode & (S_IRGRP | S_IRWXO)) == S_IRGRP &&
        ::fchown(created.get(), ::geteuid(), last.st_gid) == 0)
        ::fchmod(created.get(), S_IRUSR | S_IWUSR | S_IRGRP);
}

/// The log files, newest first. A file that is rotated meanwhile may be found twice, so inodes are compared.
std::vector<File> open_files(const config::AuditConfig& config) {
    std::vector<File> files;
    for (std::size_t index = 0; index <= config.files_max; ++index) {
        File file(rotated_name(config.file, index));
        if (file.inode() == 0) continue;
        if (std::ranges::find(files, file.inode(), &File::inode) == files.end()) files.push_back(std::move(file));
    }
    return files;
}

struct FilePosition {
    std::uint64_t inode = 0;
    std::uint64_t offset = 0;
};

std::optional<FilePosition> parse_position(std::string_view text) {
    const auto inode = take_number_before<decltype(FilePosition::inode)>(':', text);
    const auto offset = parse_number<decltype(FilePosition::offset)>(text);
    if (!inode || !offset) return std::nullopt;
    return FilePosition{.inode = *inode, .offset = *offset};
}

bool is_user(std::string_view users, std::string_view wanted) {
    if (users == wanted) return true;
    while (!users.empty()) {
        const auto one = take_until(",", users);
        if (one == wanted || one.substr(std::min(one.find(':'), one.size() - 1) + 1) == wanted) return true;
    }
    return false;
}

class Search {
public:
    Search(const config::AuditConfig& config, const AuditQuery& query, const AuditScreen& is_shown)
        : query_(query), is_shown_(is_shown), files_(open_files(config)) {
        if (query.since_ms > 0) since_ = audit_time(WallTime{query.since_ms});
    }

    AuditResults run() {
        std::size_t first = 0;
        std::uint64_t end = std::numeric_limits<std::uint64_t>::max();
        if (!query_.cursor.empty()) {
            const auto position = parse_position(query_.cursor);
            if (!position) return {.cursor_bad = true};
            const auto file = std::ranges::find(files_, position->inode, &File::inode);
            if (file == files_.end()) return {};
            first = static_cast<std::size_t>(file - files_.begin());
            end = position->offset;
        }
        for (auto index = first; index < files_.size(); ++index) {
            const auto& file = files_[index];
            auto at = index == first ? std::min(end, file.size()) : file.size();
            while (at > 0) {
                if (bytes_ >= query_.bytes_max) return stopped(file, at);
                const auto next = search_window(file, at);
                if (std::ssize(found_.records) >= query_.limit) return stopped(file, next);
                at = next;
            }
        }
        return std::move(found_);
    }

private:
    static std::string position_in(const File& file, std::uint64_t at) {
        return fmt::format("{}:{}", file.inode(), at);
    }

    AuditResults stopped(const File& file, std::uint64_t at) {
        found_.next = position_in(file, at);
        return std::move(found_);
    }

    /// Searches the lines that end before `end`, newest first. Returns where the oldest searched line begins.
    std::uint64_t search_window(const File& file, std::uint64_t end) {
        const auto begin = end > kWindowBytes ? end - kWindowBytes : 0;
        const auto window = file.read(begin, end);
        bytes_ += std::int64_t{kWindowBytes};
        std::string_view rest = window;
        while (!rest.empty() && std::ssize(found_.records) < query_.limit) {
            const auto line_end = rest.ends_with('\n') ? rest.size() - 1 : rest.size();
            const auto before = line_end == 0 ? std::string_view::npos : rest.rfind('\n', line_end - 1);
            if (before == std::string_view::npos && begin != 0) break;  // the line begins before this window
            const auto line_begin = before == std::string_view::npos ? 0 : before + 1;
            if (line_end != rest.size())
                add_if_wanted(rest.substr(line_begin, line_end - line_begin), file, begin + rest.size());
            rest = rest.substr(0, line_begin);
        }
        // A line longer than the window is not an audit record, and its parts are not valid JSON.
        return rest.size() == window.size() ? begin : begin + rest.size();
    }

    void add_if_wanted(std::string_view line, const File& file, std::uint64_t end) {
        const auto record = parse_json(line);
        if (!record.is_object()) return;
        found_.reached = audit_field(record, "time");
        const auto is = [&](const char* field, const std::string& wanted) {
            return wanted.empty() || audit_field(record, field) == wanted;
        };
        const bool wanted = is("session", query_.session) && is("operation", query_.operation) &&
                            is("result", query_.result) &&
                            (query_.user.empty() || is_user(audit_field(record, "user"), query_.user)) &&
                            (query_.path.empty() || znode::is_at_or_below(audit_field(record, "path"), query_.path)) &&
                            found_.reached >= since_ && (!is_shown_ || is_shown_(record));
        if (wanted) found_.records.push_back({std::string(line), found_.reached, position_in(file, end)});
    }

    const AuditQuery& query_;
    const AuditScreen& is_shown_;
    std::vector<File> files_;
    std::string since_;
    std::int64_t bytes_ = 0;
    AuditResults found_;
};

}  // namespace

// --- the thread ------------------------------------------------------------------------------------------------------

class AuditLog::Writer {
public:
    explicit Writer(const config::AuditConfig& config);
    ~Writer();

    void push(std::span<const core::Audited> records);
    void reopen();
    /// Why the file cannot be opened. Empty: it is open, its disk is full, or it hangs.
    [[nodiscard]] std::string await_open();

    std::atomic<std::uint64_t> written = 0;
    std::atomic<std::uint64_t> dropped = 0;
    // Records that are queued, or dequeued but not yet written.
    std::atomic<std::size_t> unwritten = 0;
    std::atomic<std::size_t> unwritten_bytes = 0;

private:
    void run();
    void open_first();
    void reopen_file();
    void write(std::deque<AuditBatch>& batches);
    void add_line(std::string_view line);
    void write_lines();
    void on_write_failure(const std::string& why, std::uint64_t lost);

    using Sink = spdlog::sinks::rotating_file_sink_st;
    /// Throws spdlog_ex, and then keeps the file that was open.
    void open();

    const config::AuditConfig config_;
    std::unique_ptr<Sink> sink_;  // used only by the thread, as are the next members. nullptr: it must be opened
    std::string lines_;           // for the next write
    bool failing_ = false;
    std::uint64_t dropped_reported_ = 0;

    std::promise<std::string> open_error_;

    std::mutex mutex_;
    std::condition_variable wake_;
    std::deque<AuditBatch> waiting_;
    bool reopening_ = false;
    bool ending_ = false;
    std::thread thread_;
};

void AuditLog::Writer::open() {
    spdlog::file_event_handlers handlers;
    handlers.before_open = [](const spdlog::filename_t& file) { create_privately(file); };
    handlers.after_open = [this](const spdlog::filename_t&, std::FILE*) { close_to_others(config_.file); };
    sink_ = std::make_unique<Sink>(config_.file.string(), config_.file_bytes_max, config_.files_max, false, handlers);
    sink_->set_formatter(std::make_unique<spdlog::pattern_formatter>("%v", spdlog::pattern_time_type::utc, ""));
    lines_ = ends_in_partial_line(config_.file) ? "\n" : "";
}

AuditLog::Writer::Writer(const config::AuditConfig& config) : config_(config) {
    thread_ = std::thread([this] { run(); });
}

void AuditLog::Writer::open_first() {
    const FileCall call(config_.file);
    for (std::size_t index = 1; index <= config_.files_max; ++index) close_to_others(rotated_name(config_.file, index));
    try {
        open();
    } catch (const spdlog::spdlog_ex& error) {
        if (!lacks_space_for(config_.file)) return open_error_.set_value(error.what());
        on_write_failure(error.what(), 0);
    }
    open_error_.set_value("");
}

std::string AuditLog::Writer::await_open() {
    auto error = open_error_.get_future();
    if (error.wait_for(kAuditOpenWaitMax) == std::future_status::ready) return error.get();
    server::log_warning("audit log: {} does not answer, so records wait in memory. Check its disk or share",
                        config_.file.string());
    return {};
}

AuditLog::Writer::~Writer() {
    {
        const std::lock_guard lock(mutex_);
        ending_ = true;
    }
    wake_.notify_one();
    thread_.join();
}

void AuditLog::Writer::push(std::span<const core::Audited> records) {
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

void AuditLog::Writer::reopen() {
    {
        const std::lock_guard lock(mutex_);
        reopening_ = true;
    }
    wake_.notify_one();
}

void AuditLog::Writer::run() {
    ::pthread_setname_np(::pthread_self(), "zabd-audit");
    open_first();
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
        const FileCall call(config_.file);
        if (!batches.empty() || sink_ || failing_) write(batches);
        if (reopening) reopen_file();
    }
}

void AuditLog::Writer::reopen_file() {
    try {
        open();
        server::log_info("audit log: opened {} anew", config_.file.string());
    } catch (const spdlog::spdlog_ex& error) {
        server::log_error("audit log: {}; records still go to the file that was open before", error.what());
    }
}

void AuditLog::Writer::write(std::deque<AuditBatch>& batches) {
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
            server::log_warning("audit log: dropped records count={} total={}", lost - dropped_reported_, lost);
        dropped_reported_ = lost;
        written += count;
        if (std::exchange(failing_, false)) server::log_info("audit log: can be written again");
    } catch (const spdlog::spdlog_ex& error) {
        while (!batches.empty()) release_first();
        on_write_failure(error.what(), count);
    }
}

/// A file is rotated before the write that would exceed its size limit, so writes must be small relative to that.
void AuditLog::Writer::add_line(std::string_view line) {
    lines_ += line;
    if (lines_.size() >= std::min(kAuditWriteBytes, config_.file_bytes_max / 64)) write_lines();
}

void AuditLog::Writer::write_lines() {
    if (!lines_.empty()) sink_->log({spdlog::log_clock::time_point(), {}, {}, spdlog::level::info, lines_});
    lines_.clear();
}

/// Some of the `lost` records may have reached the file.
void AuditLog::Writer::on_write_failure(const std::string& why, std::uint64_t lost) {
    dropped += lost;
    sink_.reset();  // after a failed rotation it has no file, and never opens one again
    if (!std::exchange(failing_, true))
        server::log_error("audit log: {}; dropping records until the file can be written", why);
}

// --- any thread ------------------------------------------------------------------------------------------------------

AuditLog::AuditLog(config::AuditConfig config) : config_(std::move(config)) {}
AuditLog::~AuditLog() = default;

Result<std::unique_ptr<AuditLog>> AuditLog::open(const config::Config& config) {
    auto audit = config.audit;
    if (audit.file.empty()) audit.file = config.data_dir / "audit.log";
    std::unique_ptr<AuditLog> log(new AuditLog(std::move(audit)));
    if (!log->config_.enabled) return log;
    log->writer_ = std::make_unique<Writer>(log->config_);
    if (const auto error = log->writer_->await_open(); !error.empty())
        return failure(ErrorKind::kIo, log->config_.file.string() + ": cannot open the audit log: " + error);
    return log;
}

void AuditLog::write(std::span<const core::Audited> records) {
    if (writer_) writer_->push(records);
}

int AuditLog::pressure_percent() const {
    if (!writer_) return 0;
    return std::max(zabd::pressure_percent(writer_->unwritten, kAuditLagRecords),
                    zabd::pressure_percent(writer_->unwritten_bytes, kAuditLagBytes));
}

void AuditLog::reopen() {
    if (writer_) writer_->reopen();
}

std::uint64_t AuditLog::written_count() const { return writer_ ? writer_->written.load() : 0; }
std::uint64_t AuditLog::dropped_count() const { return writer_ ? writer_->dropped.load() : 0; }

AuditResults AuditLog::search(const AuditQuery& query, const AuditScreen& is_shown) const {
    return Search(config_, query, is_shown).run();
}

std::string audit_field(const json& record, const char* name) {
    const auto found = record.find(name);
    return found != record.end() && found->is_string() ? found->get<std::string>() : std::string();
}

}  // namespace zabd::admin
