// Finds the handler for a request, and the role that the caller needs.
//
// Access is checked before any handler runs: Host header, credentials, role and CSRF protection (access.hpp). A handler
// sees authorised calls only.
//
// Threads   Used on the admin thread only.
#pragma once

#include "net/http/http.hpp"
#include "server/feed/local_client.hpp"

#include <boost/asio/awaitable.hpp>

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::admin {

/// kMonitor is for routes that show no data or paths of nodes. Callers without credentials get no more,
/// unless their address is among the anonymous readers.
/// From kMonitor on, each role includes the earlier ones. An application has only the routes that name it.
enum class AccessRole { kNobody, kApplication, kMonitor, kReader, kOperator };
[[nodiscard]] std::string_view name_of(AccessRole role);

/// Who may call a route.
struct RolesNeeded {
    constexpr RolesNeeded(AccessRole role) : least(role) {}
    [[nodiscard]] static constexpr RolesNeeded application_or(AccessRole role) {
        RolesNeeded needs(role);
        needs.or_application = true;
        return needs;
    }
    [[nodiscard]] bool admits(AccessRole role) const {
        return role >= least || (or_application && role == AccessRole::kApplication);
    }

    AccessRole least;
    bool or_application = false;
};
/// For what a ZooKeeper client could do too: its own sessions, and nodes under their ACLs. Also for routes whose handlers
/// ask for a tenant's grant (auth/tenant_grants.hpp).
inline constexpr auto kReadsNodes = RolesNeeded::application_or(AccessRole::kReader);
inline constexpr auto kWritesNodes = RolesNeeded::application_or(AccessRole::kOperator);

/// The authenticated caller of a request.
struct Caller : server::LocalClient {
    AccessRole role = AccessRole::kNobody;
    std::string user;  // as in the audit log: "digest:ben", "token:operator", "anonymous"
    std::optional<WallTime> token_expires{};

    /// For routes that change the ensemble's own nodes, whose ACLs need not name an operator's token.
    void let_operators_token_act_as_super() {
        if (role == AccessRole::kOperator && user.starts_with("token:")) identities.push_back({"super", ""});
    }
};

struct Call {
    http::Request request;
    Caller caller;
    std::string rest;  // the part matched by * in the pattern: "/a/b" in "/api/v1/tree/a/b", "" in "/api/v1/tree"
    bool linearizable = false;  // see read_gate.hpp
};

using Handler = std::function<boost::asio::awaitable<http::Response>(Call)>;

struct Route {
    std::string method;   // GET also serves HEAD
    std::string pattern;  // exact, or ending in *: "/api/v1/tree*"; the longest match wins
    RolesNeeded needs = AccessRole::kReader;
    Handler handler;
    std::size_t file_bytes_max = 0;  // above 0: the body is a file upload, not JSON
    bool is_probe = false;           // public and read-only, so any Host header is accepted
    bool accepts_any_type = false;   // the body is a value, whatever its Content-Type says
    bool streams_body = false;       // the handler reads it
    std::size_t work_bytes = 0;      // memory reserved before a read's handler runs
    bool reads_state = false;        // the replicated state: see read_gate.hpp
    bool takes_conditions = false;   // see preconditions.hpp
    bool may_revoke_caller = false;  // so the end of the caller's token does not interrupt it
};

[[nodiscard]] inline Route reading_state(Route route) {
    route.reads_state = true;
    return route;
}

/// Memory reservations for Router::add_list(): for one page of entries, and for a scan of tens of thousands.
inline constexpr std::size_t kPageWorkBytes = 1 << 20;
inline constexpr std::size_t kScanWorkBytes = 6 << 20;

class Router {
public:
    void add(Route route);
    /// For a route whose handler collects a bounded list over several queries.
    void add_list(std::size_t work_bytes, Route route) {
        route.work_bytes = work_bytes;
        add(std::move(route));
    }
    /// For health checks, which send no credentials and may use any Host header.
    void add_probe(std::string path, Handler handler) {
        add({"GET", std::move(path), AccessRole::kNobody, std::move(handler), 0, true});
    }
    [[nodiscard]] const std::vector<Route>& routes() const { return routes_; }

    struct Found {
        const Route* route = nullptr;
        std::vector<std::string> allowed;  // the allowed methods if the path exists, but not for this method
        std::string rest;
    };
    [[nodiscard]] Found find(std::string_view method, std::string_view path) const;

private:
    std::vector<Route> routes_;
    // Indexes of routes_.
    std::map<std::string, std::vector<std::size_t>, std::less<>> exact_;
    std::vector<std::size_t> wildcards_;
};

}  // namespace zabd::admin
