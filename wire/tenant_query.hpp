// zabd's extension by which a client asks its server about tenants and access.
//
// Format    getData of kTenantQueryPrefix + an encoded TenantQuestion in hexadecimal. The data are a TenantAnswer, and the
//           Stat has no czxid. ZooKeeper and zabd before 0.7.0 answer NoNode. Members ask each other the same for HTTP.
//           The records only grow at their ends.
// Why       The path is below /zookeeper/config because clients cannot create nodes there, which would hide the answers.
// Bounds    An answer may be a page. Then `more` is set, and the same question with `from = next` continues it.
#pragma once

#include "base/ids.hpp"
#include "wire/acl.hpp"
#include "wire/error_codes.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::wire {

inline constexpr std::string_view kTenantQueryPrefix = "/zookeeper/config/zabd_tenant_query/";

struct TenantCursor {
    std::string name{};           // kList
    std::int64_t connection = 0;  // this and the next: kUsage, kShutOut
    std::int64_t watches = 0;     // of that connection, which have been looked at

    static void fields(auto& self, auto&& visit) { visit(self.name, self.connection, self.watches); }
};

struct TenantQuestion {
    enum class Kind : std::int32_t {
        kServer = 1,   // answer: `server`
        kList = 2,     // answer: `tenants`, those that admit the caller, by name
        kUsage = 3,    // of the tenant `name`, if it admits the caller. Answer: `tenants` and `usage`
        kCheck = 4,    // for operators: may `text` be the record of `name`? Answer: `server`, `tenants`, `warnings`
        kShutOut = 5,  // for operators: who would lose access by that record? Answer: `clients`
        kAccess = 6,   // have `identities` the `permission` at the path `text`? Answer: `allowed` and `why`
    } kind = Kind::kServer;
    std::string name{};
    std::string text{};
    std::int32_t permission = 0;
    std::vector<std::string> identities{};  // "x509:CN=shop". None: the caller's
    TenantCursor from{};

    static void fields(auto& self, auto&& visit) {
        visit(self.kind, self.name, self.text, self.permission, self.identities, self.from);
    }
};

struct TenantServer {
    ServerId id{};                    // 0: standalone
    std::vector<ServerId> members{};  // none: standalone
    std::string lines{};              // those of /zookeeper/config, if the caller may read them
    bool is_operator = false;         // the caller is
    bool has_super_user = false;
    bool has_x509 = false;  // clients can have such an identity

    static void fields(auto& self, auto&& visit) {
        visit(self.id, self.members, self.lines, self.is_operator, self.has_super_user, self.has_x509);
    }
};

struct TenantView {
    std::string name{};
    std::string record{};     // without its grants
    std::int32_t access = 0;  // the caller's permissions
    AclList grants{};         // only for managers, and without hashes
    std::int64_t nodes = 0, bytes = 0, ephemerals = 0;

    static void fields(auto& self, auto&& visit) {
        visit(self.name, self.record, self.access, self.grants, self.nodes, self.bytes, self.ephemerals);
    }
};

/// At one member. The pages add up.
struct TenantUsage {
    std::int64_t sessions = 0;  // that may write, without operators and the one that asks
    std::int64_t watches = 0;
    std::int64_t requests_per_second = 0, bytes_per_second = 0;  // in the last 10 to 20 seconds

    static void fields(auto& self, auto&& visit) {
        visit(self.sessions, self.watches, self.requests_per_second, self.bytes_per_second);
    }
};

/// One with many watches may be on two pages, and its watches add up.
struct ShutOutClient {
    SessionId session = SessionId::kNone;
    std::string address{};
    std::vector<std::string> identities{};
    std::int32_t keeps = 0;                              // the permissions that the record would leave it
    std::int64_t ephemerals = 0, watches = 0;            // in the subtree
    std::int64_t read_ms_ago = -1, written_ms_ago = -1;  // -1: never
    bool is_certain = true;  // false: it has used so many paths that only an ancestor of the subtree is known

    static void fields(auto& self, auto&& visit) {
        visit(self.session, self.address, self.identities, self.keeps, self.ephemerals, self.watches, self.read_ms_ago,
              self.written_ms_ago, self.is_certain);
    }
};

struct TenantAnswer {
    /// kNoAuth, kNoNode (no such tenant), kBadArguments, or kUnimplemented (the ensemble cannot have tenants yet).
    ErrorCode error = ErrorCode::kOk;
    std::string why{};
    bool allowed = false;
    TenantServer server{};
    std::vector<TenantView> tenants{};
    TenantUsage usage{};
    std::vector<ShutOutClient> clients{};
    std::vector<std::string> warnings{};
    bool more = false;
    TenantCursor next{};

    static void fields(auto& self, auto&& visit) {
        visit(self.error, self.why, self.allowed, self.server, self.tenants, self.usage, self.clients, self.warnings,
              self.more, self.next);
    }
};

}  // namespace zabd::wire
