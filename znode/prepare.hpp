// Turns a write request into a transaction: makes the checks, in ZooKeeper's order, and computes every value.
//
// - The input is the body of the client's request as received, and the state together with the proposals in flight.
// - The output is a whole transaction, encoded: header and body. A failed request gives a transaction too, of type
//   kError: it gets a zxid and is logged like any other. A failed multi remains a multi, with the errors inside.
//
// Errors    By value, in the transaction. A malformed body gives MarshallingError, also inside a multi.
#pragma once

#include "base/ids.hpp"
#include "base/limit.hpp"
#include "base/time.hpp"
#include "wire/error_codes.hpp"
#include "wire/opcodes.hpp"
#include "znode/acl_rules.hpp"
#include "znode/apply.hpp"
#include "znode/overlay.hpp"
#include "znode/tenant_changes.hpp"

#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::znode {

struct PrepareOptions {
    bool extended_types = false;  // TTL nodes
    bool enforce_quota = false;   // it is while there are tenants, whatever this says
    bool check_acls = true;
    AclSchemes acl_schemes{};
    /// Of an encoded transaction. A request that needs more fails with MarshallingError.
    std::size_t txn_bytes_max = std::size_t{2} * 1048575;
    /// Sum of the path lengths of a session's ephemerals. It limits the session's closeSession transaction, which
    /// cannot fail. A create beyond it fails with SystemError: the only code for a full server that clients of all
    /// versions know.
    std::size_t ephemeral_bytes_per_session_max = std::size_t{64} << 20;
};

/// The client that asks, and the values for the transaction's header.
struct WriteContext {
    SessionId session = SessionId::kNone;
    Xid xid = 0;
    Zxid zxid;
    WallTime time{};
    Identities identities;
    /// If set, even the first change of a node fails, because it allocates NodeDetails.
    bool memory_exhausted = false;
    /// What remains of the memory budget. An operation that needs more fails with SystemError.
    std::uint64_t growth_bytes_max = std::numeric_limits<std::uint64_t>::max();
    /// Lowers PrepareOptions::txn_bytes_max, for servers with a lower limit.
    std::size_t txn_bytes_max = std::numeric_limits<std::size_t>::max();
    bool mixed = false;                       // a ZooKeeper server is a member
    const FileTokens* file_tokens = nullptr;  // of this member, if it has any
    TenantGate* gate = nullptr;               // for these identities, if the client has one here
};

struct Prepared {
    std::uint64_t growth_bytes = 0;             // of the state's memory, at most, when the transaction is applied
    std::optional<Limit> limit{};               // that the request has run into. Only kSoftQuota does not make it fail
    std::string path{};                         // of the operation that did, or that was refused
    std::optional<wire::Permission> refused{};  // an operation has failed with NoAuth, and needed this
    std::string record_fault{};                 // why the record of a tenant or a credential was refused
    /// Tenants and revocations are not in the overlay, so nothing else may be prepared until this transaction is applied.
    bool changes_access = false;
};

class Preparer {
public:
    Preparer(const State& state, PrepareOptions options, TenantObjection objection = {})
        : state_(state), overlay_(state), options_(options), objection_(std::move(objection)) {}

    /// Appends the transaction for a create*, delete, setData, setACL, multi, deleteContainer or a write of wire/keeper.hpp to `txn`.
    /// deleteContainer is for the reaper only, with a PathRequest as body; the core refuses it from clients.
    Prepared prepare(wire::OpCode op, std::string_view body, const WriteContext& context, std::string& txn);

    /// Sets /zookeeper/config to the new members, if its ACL lets the client write.
    void prepare_reconfig(std::string_view members, const WriteContext& context, std::string& txn);
    /// Whether the ACL lets these identities change the members.
    [[nodiscard]] bool may_reconfig(Identities identities);

    /// For a request that failed before it came here, for example because its session is closing.
    void prepare_error(wire::ErrorCode error, const WriteContext& context, std::string& txn);

    /// Begin of a session, and its end, which deletes all its ephemerals.
    void prepare_create_session(std::int32_t timeout_ms, const WriteContext& context, std::string& txn);
    void prepare_close_session(const WriteContext& context, std::string& txn);
    /// The same without a list of the ephemerals, in O(1). The overlay does not learn that they go, so nothing else may
    /// be prepared until this transaction is applied.
    static void prepare_unlisted_close(const WriteContext& context, std::string& txn);

    /// The state now includes the transaction.
    void applied(Zxid zxid) { overlay_.applied(zxid); }
    /// Leadership is lost: forget the proposals in flight.
    void discard() { overlay_.clear(); }
    [[nodiscard]] const Overlay& overlay() const { return overlay_; }

private:
    const State& state_;
    Overlay overlay_;
    PrepareOptions options_;
    TenantObjection objection_;
};

}  // namespace zabd::znode
