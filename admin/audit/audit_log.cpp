#include "admin/audit/audit_log.hpp"

#include "admin/reply.hpp"
#include "base/pressure.hpp"
#include "server/process.hpp"
#include "storage/disk/file.hpp"
#include "znode/acl_rules.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>
#include <spdlog/pattern_formatter.h>
#include <spdlog/sinks/rotating_file_sink.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <condition_variable>
#include <ctime>
#include <fstream>
#include <mutex>
#include <thread>
#include <utility>

namespace zabd::admin {
namespace {

using Json = nlohmann::ordered_json;

constexpr std::size_t kPathBytesMax = 4096;
constexpr std::size_t kUserBytesMax = 1024;
constexpr std::string_view kServer = "server";  // the user of changes that the server itself makes

/// Names as in ZooKeeper's AuditConstants, and names of our own for what ZooKeeper does not audit.
std::string operation(const core::Audited& audited) {
    using enum wire::OpCode;
    const bool by_server = audited.address.empty();
    switch (audited.op) {
        case kCreate:
        case kCreate2:
        case kCreateTtl:
        case kCreateContainer: return "create";
        case kDelete: return by_server ? "ephemeralZNodeDeletionOnSessionCloseOrExpire" : "delete";
        case kDeleteContainer: return "delete";
        case kSetData: return "setData";
        case kSetAcl: return "setAcl";
        case kMulti: return "multiOperation";
        case kReconfig: return "reconfig";
        case kCreateSession: return "createSession";
        case kCloseSession: return by_server ? "expireSession" : "closeSession";
        case kAuth: return "authenticate";
        default: return fmt::format("operation{}", static_cast<int>(audited.op));
    }
}

/// ZooKeeper's names. "invoked": the client did not wait for the result.
std::string_view result(const core::Audited& audited) {
    if (audited.unknown) return "invoked";
    return audited.result == wire::ErrorCode::kOk ? "success" : "failure";
}

std::string error_name(wire::ErrorCode code) {
    using enum wire::ErrorCode;
    switch (code) {
        case kOk: return "";
        case kSystemError: return "SystemError";
        case kRuntimeInconsistency: return "RuntimeInconsistency";
        case kMarshallingError: return "MarshallingError";
        case kUnimplemented: return "Unimplemented";
        case kBadArguments: return "BadArguments";
        case kUnknownSession: return "UnknownSession";
        case kNewConfigNoQuorum: return "NewConfigNoQuorum";
        case kReconfigInProgress: return "ReconfigInProgress";
        case kNoNode: return "NoNode";
        case kNoAuth: return "NoAuth";
        case kBadVersion: return "BadVersion";
        case kNoChildrenForEphemerals: return "NoChildrenForEphemerals";
        case kNodeExists: return "NodeExists";
        case kNotEmpty: return "NotEmpty";
        case kSessionExpired: return "SessionExpired";
        case kInvalidAcl: return "InvalidACL";
        case kAuthFailed: return "AuthFailed";
        case kSessionMoved: return "SessionMoved";
        case kNotReadOnly: return "NotReadOnly";
        case kEphemeralOnLocalSession: return "EphemeralOnLocalSession";
        case kNoWatcher: return "NoWatcher";
        case kReconfigDisabled: return "ReconfigDisabled";
        case kSessionClosedRequireAuth: return "SessionClosedRequireAuth";
        case kQuotaExceeded: return "QuotaExceeded";
        case kThrottledOp: return "ThrottledOp";
    }
    return fmt::format("{}", static_cast<int>(code));
}

/// For example "digest:ben".
std::string identity_name(const wire::Id& identity) {
    const std::string name(znode::public_id(identity));
    return name.empty() ? identity.scheme : identity.scheme + ":" + name;
}

/// Authenticated identities come first; "ip" and "world" matter only if there are no others.
std::string user_of(const core::Audited& audited) {
    if (audited.address.empty()) return std::string(kServer);
    const auto rank = [](const wire::Id& identity) {
        return identity.scheme == "world" ? 2 : identity.scheme == "ip" ? 1 : 0;
    };
    auto identities = audited.identities;
    std::ranges::stable_sort(identities, {}, rank);
    std::string names;
    for (const auto& identity : identities) {
        if (names.size() > kUserBytesMax) break;
        names += (names.empty() ? "" : ",") + identity_name(identity);
    }
    return names;
}

Json null_if_empty(std::string text) { return text.empty() ? Json() : Json(std::move(text)); }

/// ASCII only: some readers take U+2028 as the end of a line, and C1 control characters act on terminals.
std::string line_of(const Json& record) { return record.dump(-1, ' ', true, Json::error_handler_t::replace) + "\n"; }

std::size_t bytes_of(const core::Audited& audited) {
    std::size_t bytes = sizeof audited + audited.path.size() + audited.address.size();
    for (const auto& identity : audited.identities)
        bytes += sizeof identity + identity.scheme.size() + identity.id.size();
    return bytes;
}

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

wire::Id identity_of(std::string_view user) {
    const auto colon = std::min(user.find(':'), user.size());
    return {std::string(user.substr(0, colon)), std::string(user.substr(std::min(colon + 1, user.size())))};
}

std::string audit_time(WallTime time) {
    const auto ms = std::max<std::int64_t>(static_cast<std::int64_t>(time), 0);
    const auto seconds = static_cast<std::time_t>(ms / 1000);
    std::tm parts{};
    ::gmtime_r(&seconds, &parts);
    return fmt::format("{:04}-{:02}-{:02}T{:02}:{:02}:{:02}.{:03}Z", parts.tm_year + 1900, parts.tm_mon + 1,
                       parts.tm_mday, parts.tm_hour, parts.tm_min, parts.tm_sec, ms % 1000);
}

std::string audit_line(const core::Audited& audited) {
    auto user = user_of(audited);
    auto path = audited.path;
    const bool cut = user.size() > kUserBytesMax || path.size() > kPathBytesMax;
    user.resize(std::min(user.size(), kUserBytesMax));
    path.resize(std::min(path.size(), kPathBytesMax));
    Json record;
    record["time"] = audit_time(audited.time);
    record["session"] = null_if_empty(audited.session == SessionId::kNone ? "" : hex(audited.session));
    record["user"] = std::move(user);
    record["address"] = null_if_empty(audited.address);
    record["operation"] = operation(audited);
    record["path"] = null_if_empty(std::move(path));
    record["result"] = result(audited);
    record["error"] = null_if_empty(error_name(audited.result));
    record["zxid"] = null_if_empty(audited.zxid == Zxid{} ? "" : hex(audited.zxid));
    if (cut) record["cut"] = true;
    return line_of(record);
}

std::string dropped_line(std::uint64_t count, WallTime time) {
    Json record;
    record["time"] = audit_time(time);
    for (const auto* name : {"session", "user", "address"}) record[name] = nullptr;
    record["user"] = kServer;
    record["operation"] = "recordsDropped";
    record["path"] = nullptr;
    record["result"] = "failure";
    record["error"] = record["zxid"] = nullptr;
    record["dropped"] = count;
    return line_of(record);
}

// --- the thread ------------------------------------------------------------------------------------------------------

class AuditLog::Worker {
public:
    explicit Worker(const server::AuditConfig& config);
    ~Worker();

    void push(core::Audited audited);
    void reopen();

    std::atomic<std::uint64_t> written = 0;
    std::atomic<std::uint64_t> dropped = 0;
    std::atomic<int> pressure = 0;

private:
    void run();
    void open_anew();
    void write(const std::vector<core::Audited>& records);
    void write_line(const std::string& line);
    void on_write_failure(const std::string& why, std::uint64_t lost);

    using Sink = spdlog::sinks::rotating_file_sink_st;
    /// Throws spdlog_ex, and then keeps the file that was open.
    void open();

    const server::AuditConfig config_;
    std::unique_ptr<Sink> sink_;  // used only by the thread, as are the next members. nullptr: it must be opened
    bool partial_line_ = false;
    bool failing_ = false;
    std::uint64_t dropped_reported_ = 0;

    std::mutex mutex_;
    std::condition_variable wake_;
    std::vector<core::Audited> waiting_;
    std::size_t waiting_bytes_ = 0;
    bool reopening_ = false;
    bool ending_ = false;
    std::thread thread_;
};

void AuditLog::Worker::open() {
    sink_ = std::make_unique<Sink>(config_.file.string(), config_.file_bytes_max, config_.files_max);
    sink_->set_formatter(std::make_unique<spdlog::pattern_formatter>("%v", spdlog::pattern_time_type::utc, ""));
    partial_line_ = ends_in_partial_line(config_.file);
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

void AuditLog::Worker::push(core::Audited audited) {
    const auto bytes = bytes_of(audited);
    {
        const std::lock_guard lock(mutex_);
        if (waiting_.size() >= kWaitingMax || waiting_bytes_ + bytes > kWaitingBytesMax) {
            ++dropped;
            return;
        }
        waiting_bytes_ += bytes;
        waiting_.push_back(std::move(audited));
        pressure = std::max(zabd::pressure_percent(waiting_.size(), {kWaitingMax / 8, kWaitingMax / 2}),
                            zabd::pressure_percent(waiting_bytes_, {kWaitingBytesMax / 8, kWaitingBytesMax / 2}));
        if (waiting_.size() > 1) return;  // the thread was already notified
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
    std::vector<core::Audited> records;
    for (bool ending = false; !ending;) {
        bool reopening = false;
        {
            std::unique_lock lock(mutex_);
            wake_.wait(lock, [this] { return ending_ || reopening_ || !waiting_.empty(); });
            std::swap(records, waiting_);
            waiting_bytes_ = 0;
            pressure = 0;
            reopening = std::exchange(reopening_, false);
            ending = ending_;
        }
        write(records);
        records.clear();
        if (reopening) open_anew();
    }
}

void AuditLog::Worker::open_anew() {
    try {
        open();
        spdlog::info("audit log: opened {} anew", config_.file.string());
    } catch (const spdlog::spdlog_ex& error) {
        spdlog::error("audit log: {}; records still go to the file that was open before", error.what());
    }
}

void AuditLog::Worker::write(const std::vector<core::Audited>& records) {
    try {
        if (!sink_) open();
        for (const auto& record : records) write_line(audit_line(record));
        const auto lost = dropped.load();
        if (lost != dropped_reported_) write_line(dropped_line(lost - dropped_reported_, server::wall_now()));
        sink_->flush();
        if (lost != dropped_reported_)
            spdlog::warn("audit log: dropped records count={} total={}", lost - dropped_reported_, lost);
        dropped_reported_ = lost;
        written += records.size();
        if (std::exchange(failing_, false)) spdlog::info("audit log: can be written again");
    } catch (const spdlog::spdlog_ex& error) {
        on_write_failure(error.what(), records.size());
    }
}

void AuditLog::Worker::write_line(const std::string& line) {
    const auto text = (std::exchange(partial_line_, false) ? "\n" : "") + line;
    sink_->log({spdlog::string_view_t{}, spdlog::level::info, text});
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

void AuditLog::write(core::Audited audited) {
    if (!worker_) return;
    {
        const std::lock_guard lock(named_mutex_);
        const auto named = std::ranges::find(named_, audited.session, &std::pair<SessionId, wire::Id>::first);
        if (named != named_.end() && !audited.address.empty())
            audited.identities.insert(audited.identities.begin(), named->second);
    }
    worker_->push(std::move(audited));
}

int AuditLog::pressure_percent() const { return worker_ ? worker_->pressure.load() : 0; }

void AuditLog::reopen() {
    if (worker_) worker_->reopen();
}

void AuditLog::name_session(SessionId session, std::string_view user) {
    const std::lock_guard lock(named_mutex_);
    const auto known = std::ranges::find(named_, session, &std::pair<SessionId, wire::Id>::first);
    if (known != named_.end()) named_.erase(known);
    if (!user.empty()) named_.emplace_back(session, identity_of(user));
    if (named_.size() > kSessionsNamedMax) named_.pop_front();
}

std::uint64_t AuditLog::written_count() const { return worker_ ? worker_->written.load() : 0; }
std::uint64_t AuditLog::dropped_count() const { return worker_ ? worker_->dropped.load() : 0; }

}  // namespace zabd::admin
