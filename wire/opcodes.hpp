// The opcodes of the client protocol, which are also the types of transactions, and one row of facts for each.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace zabd::wire {

enum class OpCode : std::int32_t {
    kNotification = 0,
    kCreate = 1,
    kDelete = 2,
    kExists = 3,
    kGetData = 4,
    kSetData = 5,
    kGetAcl = 6,
    kSetAcl = 7,
    kGetChildren = 8,
    kSync = 9,
    kPing = 11,
    kGetChildren2 = 12,
    kCheck = 13,
    kMulti = 14,
    kCreate2 = 15,
    kReconfig = 16,
    kCheckWatches = 17,
    kRemoveWatches = 18,
    kCreateContainer = 19,
    kDeleteContainer = 20,  // between servers only; from a client it is an unknown opcode
    kCreateTtl = 21,
    kMultiRead = 22,
    kAuth = 100,
    kSetWatches = 101,
    kSasl = 102,
    kGetEphemerals = 103,
    kGetAllChildrenNumber = 104,
    kSetWatches2 = 105,
    kAddWatch = 106,
    kWhoAmI = 107,
    kFilteredList = 500,  // this and the next six are ClickHouse Keeper's (keeper.hpp). None is a type of transaction
    kCheckNotExists = 501,
    kCreateIfNotExists = 502,
    kRemoveRecursive = 503,
    kCheckStat = 504,
    kTryRemove = 505,
    kListWithContents = 506,
    kCreateSession = -10,  // inside the server only
    kCloseSession = -11,
    kError = -1,  // type of the transaction for a failed request
};

/// How a server treats a client's request.
enum class OpKind : std::uint8_t {
    kRead,     // answered from the server's own state, in the session's order
    kInOrder,  // sync and setWatches: answered in the same order, but not reads
    kWrite,    // goes to the leader, which logs a transaction even if the write fails
    kOther,    // concerns only the connection, or cannot be sent by itself
};

/// The body of a client's request for one node: kCreate is CreateRequest in requests.hpp, and so on. The node's path
/// counts for tenants' limits, the load statistics and the audit log. kOther: the request counts without a path.
enum class RequestRecord : std::uint8_t {
    kCreate,
    kCreateTtl,
    kVersioned,
    kSetData,
    kSetAcl,
    kRead,
    kPath,
    kOther,
    kFilteredList,
    kRemoveRecursive,
    kCheckStat,
    kListWithContents,
};

struct OpInfo {
    OpCode op = OpCode::kError;
    OpKind kind = OpKind::kOther;
    RequestRecord record = RequestRecord::kOther;
    std::string_view name = "unknown";   // in ZooKeeper's or Keeper's documentation
    std::string_view short_name = "NA";  // in the four-letter word cons
    std::string_view audit_name{};       // in ZooKeeper's audit log, or ours if ZooKeeper does not audit the operation
};

inline constexpr OpInfo kOpTable[] = {
    {},  // any other number
    {OpCode::kNotification, OpKind::kOther, RequestRecord::kOther, "notification"},
    {OpCode::kCreate, OpKind::kWrite, RequestRecord::kCreate, "create", "CREA", "create"},
    {OpCode::kDelete, OpKind::kWrite, RequestRecord::kVersioned, "delete", "DELE", "delete"},
    {OpCode::kExists, OpKind::kRead, RequestRecord::kRead, "exists", "EXIS"},
    {OpCode::kGetData, OpKind::kRead, RequestRecord::kRead, "getData", "GETD"},
    {OpCode::kSetData, OpKind::kWrite, RequestRecord::kSetData, "setData", "SETD", "setData"},
    {OpCode::kGetAcl, OpKind::kRead, RequestRecord::kPath, "getACL", "GETA"},
    {OpCode::kSetAcl, OpKind::kWrite, RequestRecord::kSetAcl, "setACL", "SETA", "setAcl"},
    {OpCode::kGetChildren, OpKind::kRead, RequestRecord::kRead, "getChildren", "GETC"},
    {OpCode::kSync, OpKind::kInOrder, RequestRecord::kOther, "sync", "SYNC"},
    {OpCode::kPing, OpKind::kOther, RequestRecord::kOther, "ping", "PING"},
    {OpCode::kGetChildren2, OpKind::kRead, RequestRecord::kRead, "getChildren2", "GETC"},
    {OpCode::kCheck, OpKind::kOther, RequestRecord::kVersioned, "check", "CHEC"},
    {OpCode::kMulti, OpKind::kWrite, RequestRecord::kOther, "multi", "MULT", "multiOperation"},
    {OpCode::kCreate2, OpKind::kWrite, RequestRecord::kCreate, "create2", "CREA", "create"},
    {OpCode::kReconfig, OpKind::kWrite, RequestRecord::kOther, "reconfig", "RECO", "reconfig"},
    {OpCode::kCheckWatches, OpKind::kRead, RequestRecord::kOther, "checkWatches", "CHKW"},
    {OpCode::kRemoveWatches, OpKind::kRead, RequestRecord::kOther, "removeWatches", "REMW"},
    {OpCode::kCreateContainer, OpKind::kWrite, RequestRecord::kCreate, "createContainer", "CREA", "create"},
    {OpCode::kDeleteContainer, OpKind::kOther, RequestRecord::kOther, "deleteContainer", "DELE", "delete"},
    {OpCode::kCreateTtl, OpKind::kWrite, RequestRecord::kCreateTtl, "createTTL", "CREA", "create"},
    {OpCode::kMultiRead, OpKind::kRead, RequestRecord::kOther, "multiRead", "MLTR"},
    {OpCode::kAuth, OpKind::kOther, RequestRecord::kOther, "auth", "NA", "authenticate"},
    {OpCode::kSetWatches, OpKind::kInOrder, RequestRecord::kOther, "setWatches", "SETW"},
    {OpCode::kSasl, OpKind::kOther, RequestRecord::kOther, "sasl"},
    {OpCode::kGetEphemerals, OpKind::kRead, RequestRecord::kOther, "getEphemerals", "GETE"},
    {OpCode::kGetAllChildrenNumber, OpKind::kRead, RequestRecord::kPath, "getAllChildrenNumber", "GETACN"},
    {OpCode::kSetWatches2, OpKind::kInOrder, RequestRecord::kOther, "setWatches2", "STW2"},
    {OpCode::kAddWatch, OpKind::kRead, RequestRecord::kOther, "addWatch", "ADDW"},
    {OpCode::kWhoAmI, OpKind::kRead, RequestRecord::kOther, "whoAmI", "HOMI"},
    {OpCode::kFilteredList, OpKind::kRead, RequestRecord::kFilteredList, "filteredList", "GETC"},
    {OpCode::kCheckNotExists, OpKind::kWrite, RequestRecord::kVersioned, "checkNotExists", "CHEC", "checkNotExists"},
    {OpCode::kCreateIfNotExists, OpKind::kWrite, RequestRecord::kCreate, "createIfNotExists", "CREA",
     "createIfNotExists"},
    {OpCode::kRemoveRecursive, OpKind::kWrite, RequestRecord::kRemoveRecursive, "removeRecursive", "DELE",
     "removeRecursive"},
    {OpCode::kCheckStat, OpKind::kWrite, RequestRecord::kCheckStat, "checkStat", "CHEC", "checkStat"},
    {OpCode::kTryRemove, OpKind::kWrite, RequestRecord::kVersioned, "tryRemove", "DELE", "tryRemove"},
    {OpCode::kListWithContents, OpKind::kRead, RequestRecord::kListWithContents, "listWithContents", "GETC"},
    {OpCode::kCreateSession, OpKind::kOther, RequestRecord::kOther, "createSession", "SESS", "createSession"},
    {OpCode::kCloseSession, OpKind::kWrite, RequestRecord::kOther, "closeSession", "CLOS", "closeSession"},
    {OpCode::kError, OpKind::kOther, RequestRecord::kOther, "error"},
};

/// Finds a row of kOpTable in O(1), because each request needs its row several times.
class OpIndex {
public:
    constexpr OpIndex() {
        for (std::size_t row = 1; row < std::size(kOpTable); ++row)
            rows_.at(offset_of(kOpTable[row].op)) = static_cast<std::uint8_t>(row);
    }
    [[nodiscard]] constexpr std::size_t row_of(OpCode op) const {
        return offset_of(op) < rows_.size() ? rows_[offset_of(op)] : 0;
    }

private:
    /// From the lowest opcode.
    static constexpr std::uint32_t offset_of(OpCode op) {
        return static_cast<std::uint32_t>(op) - static_cast<std::uint32_t>(OpCode::kCloseSession);
    }

    std::array<std::uint8_t, 528> rows_{};  // an opcode beyond these fails to compile
};
inline constexpr OpIndex kOpIndex;

/// `op` may be any number that a client has sent.
[[nodiscard]] constexpr const OpInfo& info_of(OpCode op) { return kOpTable[kOpIndex.row_of(op)]; }
[[nodiscard]] constexpr std::string_view name_of(OpCode op) { return info_of(op).name; }
[[nodiscard]] constexpr bool is_read(OpCode op) { return info_of(op).kind == OpKind::kRead; }
[[nodiscard]] constexpr bool is_write(OpCode op) { return info_of(op).kind == OpKind::kWrite; }
[[nodiscard]] constexpr bool is_listing(OpCode op) {
    using enum OpCode;
    return op == kGetChildren || op == kGetChildren2 || op == kFilteredList || op == kListWithContents;
}
[[nodiscard]] constexpr bool is_keeper(OpCode op) {
    return op >= OpCode::kFilteredList && op <= OpCode::kListWithContents;
}

/// Reserved xids. Only kXidPing is enforced by the server; the other is a convention among clients.
inline constexpr std::int32_t kXidWatchEvent = -1;
inline constexpr std::int32_t kXidPing = -2;

}  // namespace zabd::wire
