#include "admin/audit/audit_records.hpp"

#include "base/text.hpp"
#include "wire/jute.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <utility>

namespace zabd::admin {
namespace {

constexpr std::size_t kPathBytesMax = 4096;
constexpr std::size_t kUserBytesMax = core::Audited::kUserBytesMax;
constexpr std::string_view kServer = "server";  // the user of changes that the server itself makes

std::string operation(wire::OpCode op, bool by_server) {
    if (by_server && op == wire::OpCode::kDelete) return "ephemeralZNodeDeletionOnSessionCloseOrExpire";
    if (by_server && op == wire::OpCode::kCloseSession) return "expireSession";
    const auto name = wire::info_of(op).audit_name;
    return name.empty() ? fmt::format("operation{}", static_cast<int>(op)) : std::string(name);
}

/// ZooKeeper's names. "invoked": the client did not wait for the result.
std::string_view result(wire::ErrorCode error, bool unknown) {
    if (unknown) return "invoked";
    return error == wire::ErrorCode::kOk ? "success" : "failure";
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

/// ASCII only: some readers take U+2028 as the end of a line, and C1 control characters act on terminals. The library
/// is too slow for usual texts, which include the backslashes of certificates' subjects.
void append_json_string(std::string& line, std::string_view text) {
    const auto begin = line.size();
    std::size_t copied = 0;
    line += '"';
    for (std::size_t i = 0; i < text.size(); ++i) {
        if (text[i] < ' ' || text[i] > '~') {
            line.resize(begin);
            line += nlohmann::json(text).dump(-1, ' ', true, nlohmann::json::error_handler_t::replace);
            return;
        }
        if (text[i] != '"' && text[i] != '\\') continue;
        line.append(text.substr(copied, i - copied)) += '\\';
        copied = i;
    }
    line.append(text.substr(copied)) += '"';
}

void append_json_string_or_null(std::string& line, std::string_view text) {
    if (!text.empty()) return append_json_string(line, text);
    line += "null";
}

// A record in a batch is a byte of these flags, the parts that they announce, and an AuditedOperation.
constexpr std::uint8_t kHasOrigin = 1;
constexpr std::uint8_t kHasZxid = 2;

struct AuditedOrigin {
    WallTime time{};
    SessionId session{};
    bool unknown = false;
    std::string_view address;
    std::string_view user;

    bool operator==(const AuditedOrigin&) const = default;
    static void fields(auto& self, auto&& visit) {
        visit(self.time, self.session, self.unknown, self.address, self.user);
    }
};

struct AuditedOperation {
    wire::OpCode op{};
    wire::ErrorCode error{};
    std::string_view path;  // one byte over the limit shows that it is cut

    static void fields(auto& self, auto&& visit) { visit(self.op, self.error, self.path); }
};

/// Formats consecutive records, reusing the prefix that a line shares with the previous one.
class AuditLine {
public:
    void set_origin(const AuditedOrigin& origin) {
        if (line_.empty() || origin.time != origin_.time)
            time_end_ = line_.assign(R"({"time":")").append(audit_time(origin.time)).append(R"(","session":)").size();
        origin_ = origin;
        line_.resize(time_end_);
        append_json_string_or_null(line_, origin.session == SessionId::kNone ? "" : hex(origin.session));
        append_json_string(line_.append(R"(,"user":)"), by_server() ? kServer : origin.user.substr(0, kUserBytesMax));
        append_json_string_or_null(line_.append(R"(,"address":)"), origin.address);
        origin_end_ = line_.append(R"(,"operation":")").size();
    }

    std::string_view of(const AuditedOperation& what, Zxid zxid) {
        line_.resize(origin_end_);
        line_.append(operation(what.op, by_server())).append(R"(","path":)");
        append_json_string_or_null(line_, what.path.substr(0, kPathBytesMax));
        line_.append(R"(,"result":")").append(result(what.error, origin_.unknown)).append(R"(","error":)");
        append_json_string_or_null(line_, error_name(what.error));
        append_json_string_or_null(line_.append(R"(,"zxid":)"), zxid == Zxid{} ? "" : hex(zxid));
        if (origin_.user.size() > kUserBytesMax || what.path.size() > kPathBytesMax) line_ += R"(,"cut":true)";
        return line_.append("}\n");
    }

private:
    [[nodiscard]] bool by_server() const { return origin_.address.empty(); }

    AuditedOrigin origin_;
    std::string line_;
    std::size_t time_end_ = 0;
    std::size_t origin_end_ = 0;
};

}  // namespace

std::string audit_time(WallTime time) {
    const auto ms = std::max<std::int64_t>(static_cast<std::int64_t>(time), 0);
    return fmt::format("{:%FT%T}.{:03}Z", fmt::gmtime(ms / 1000), ms % 1000);
}

std::string dropped_line(std::uint64_t count, WallTime time) {
    return fmt::format(R"({{"time":"{}","session":null,"user":"{}","address":null,"operation":"recordsDropped",)"
                       R"("path":null,"result":"failure","error":null,"zxid":null,"dropped":{}}})"
                       "\n",
                       audit_time(time), kServer, count);
}

std::size_t AuditBatch::add(std::span<const core::Audited> records) {
    const auto before = count_;
    wire::Encoder out(encoded_);
    for (const auto& record : records) {
        const AuditedOrigin origin{record.time, record.session, record.unknown, record.address, record.user.view()};
        const AuditedOperation what{record.op, record.result,
                                    std::string_view(record.path).substr(0, kPathBytesMax + 1)};
        wire::SizeCounter most;
        wire::encode_fields(most, kHasOrigin, origin, record.zxid, what);
        if (count_ != 0 && encoded_.size() + most.bytes >= kBytes) break;

        const bool has_origin = wire::decoded<AuditedOrigin>(std::string_view(encoded_).substr(origin_at_)) != origin;
        const bool has_zxid = std::exchange(zxid_, record.zxid) != record.zxid;
        out.put_byte(static_cast<std::uint8_t>((has_origin ? kHasOrigin : 0) | (has_zxid ? kHasZxid : 0)));
        if (has_origin) {
            origin_at_ = encoded_.size();
            wire::encode(out, origin);
        }
        if (has_zxid) wire::encode(out, record.zxid);
        wire::encode(out, what);
        ++count_;
    }
    return count_ - before;
}

void AuditBatch::for_each_line(const std::function<void(std::string_view line)>& emit) const {
    AuditLine line;
    Zxid zxid;
    for (wire::Decoder in(encoded_); !in.rest().empty();) {
        const auto flags = in.get_byte();
        if ((flags & kHasOrigin) != 0) {
            AuditedOrigin origin;
            wire::decode(in, origin);
            line.set_origin(origin);
        }
        if ((flags & kHasZxid) != 0) wire::decode(in, zxid);
        AuditedOperation what;
        wire::decode(in, what);
        emit(line.of(what, zxid));
    }
}

}  // namespace zabd::admin
