#include "admin/audit/audit_records.hpp"

#include "base/text.hpp"
#include "wire/jute.hpp"
#include "znode/acl_rules.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <ctime>

namespace zabd::admin {
namespace {

constexpr std::size_t kGroupBytes = 16 << 10;  // a group of this capacity grows no more
constexpr std::size_t kPathBytesMax = 4096;
constexpr std::size_t kUserBytesMax = 1024;
constexpr std::string_view kServer = "server";  // the user of changes that the server itself makes

/// Names as in ZooKeeper's AuditConstants, and names of our own for what ZooKeeper does not audit.
std::string operation(wire::OpCode op, bool by_server) {
    using enum wire::OpCode;
    switch (op) {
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
        default: return fmt::format("operation{}", static_cast<int>(op));
    }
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

/// Authenticated identities come first; "ip" and "world" matter only if there are no others. For example
/// "digest:ben,ip:10.0.0.7". One byte over the limit shows that it is cut, as with paths.
std::string user_of(const core::Audited& audited) {
    if (audited.address.empty()) return std::string(kServer);
    const auto rank = [](const wire::Id& identity) {
        return identity.scheme == "world" ? 2 : identity.scheme == "ip" ? 1 : 0;
    };
    std::string names;
    for (const int wanted : {0, 1, 2}) {
        for (const auto& identity : *audited.identities) {
            if (rank(identity) != wanted) continue;
            names.append(names.empty() ? "" : ",").append(identity.scheme);
            if (const auto name = znode::public_id(identity); !name.empty()) names.append(":").append(name);
            if (names.size() > kUserBytesMax) return names.substr(0, kUserBytesMax + 1);
        }
    }
    return names;
}

/// ASCII only: some readers take U+2028 as the end of a line, and C1 control characters act on terminals. The library
/// is too slow for every text: the writer must keep up with the server.
void append_json_string(std::string& line, std::string_view text) {
    const auto plain = [](char one) { return one >= ' ' && one <= '~' && one != '"' && one != '\\'; };
    if (std::ranges::all_of(text, plain)) {
        line.append(1, '"').append(text).append(1, '"');
    } else {
        line += nlohmann::ordered_json(text).dump(-1, ' ', true, nlohmann::ordered_json::error_handler_t::replace);
    }
}

/// An empty text is null.
void append_json_member(std::string& line, std::string_view name, std::string_view text) {
    line.append(line.empty() ? "{\"" : ",\"").append(name).append(text.empty() ? "\":null" : "\":");
    if (!text.empty()) append_json_string(line, text);
}

}  // namespace

std::string audit_time(WallTime time) {
    const auto ms = std::max<std::int64_t>(static_cast<std::int64_t>(time), 0);
    const auto seconds = static_cast<std::time_t>(ms / 1000);
    std::tm parts{};
    ::gmtime_r(&seconds, &parts);
    return fmt::format("{:04}-{:02}-{:02}T{:02}:{:02}:{:02}.{:03}Z", parts.tm_year + 1900, parts.tm_mon + 1,
                       parts.tm_mday, parts.tm_hour, parts.tm_min, parts.tm_sec, ms % 1000);
}

std::string dropped_line(std::uint64_t count, WallTime time) {
    return fmt::format(R"({{"time":"{}","session":null,"user":"{}","address":null,"operation":"recordsDropped",)"
                       R"("path":null,"result":"failure","error":null,"zxid":null,"dropped":{}}})"
                       "\n",
                       audit_time(time), kServer, count);
}

AuditGroup::AuditGroup(const core::Audited& audited)
    : shared_{audited.zxid, audited.time, audited.session, audited.unknown, audited.address, user_of(audited)} {
    wire::Encoder out(operations_);
    out.put_int(static_cast<std::int32_t>(audited.op));
    out.put_int(static_cast<std::int32_t>(audited.result));
    out.put_counted(std::string_view(audited.path).substr(0, kPathBytesMax + 1));
}

bool AuditGroup::append(const AuditGroup& next) {
    const auto size = operations_.size() + next.operations_.size();
    if (shared_ != next.shared_ || size > std::max(operations_.capacity(), kGroupBytes)) return false;
    operations_ += next.operations_;
    count_ += next.count_;
    return true;
}

void AuditGroup::for_each_line(const std::function<void(std::string_view line)>& take) const {
    std::string line;
    append_json_member(line, "time", audit_time(shared_.time));
    append_json_member(line, "session", shared_.session == SessionId::kNone ? "" : hex(shared_.session));
    append_json_string(line.append(R"(,"user":)"), std::string_view(shared_.user).substr(0, kUserBytesMax));
    append_json_member(line, "address", shared_.address);
    const auto shared_bytes = line.size();
    const auto zxid = shared_.zxid == Zxid{} ? "" : hex(shared_.zxid);
    for (wire::Decoder in(operations_); !in.rest().empty(); line.resize(shared_bytes)) {
        const auto op = static_cast<wire::OpCode>(in.get_int());
        const auto error = static_cast<wire::ErrorCode>(in.get_int());
        const auto path = in.get_counted().value_or("");
        append_json_member(line, "operation", operation(op, shared_.address.empty()));
        append_json_member(line, "path", path.substr(0, kPathBytesMax));
        append_json_member(line, "result", result(error, shared_.unknown));
        append_json_member(line, "error", error_name(error));
        append_json_member(line, "zxid", zxid);
        if (shared_.user.size() > kUserBytesMax || path.size() > kPathBytesMax) line += R"(,"cut":true)";
        take(line.append("}\n"));
    }
}

}  // namespace zabd::admin
