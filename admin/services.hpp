// The objects that the admin handlers share. There is one of each per server; they are used on the admin thread unless
// their header says otherwise.
#pragma once

#include "admin/router.hpp"
#include "config/config.hpp"
#include "net/http/http.hpp"
#include "server/feed/queries.hpp"

#include <boost/asio/awaitable.hpp>

namespace boost::asio {
class io_context;
}

namespace zabd::server {
class DataAccess;
}

namespace zabd::admin {

class AuditLog;           // audit_log.hpp
class CallerCredentials;  // caller_credentials.hpp
class CallerSessions;     // caller_sessions.hpp
class DiskFactsReader;    // disk_facts.hpp
class MemberQueries;      // member_queries.hpp
class RoleChanges;        // role_changes.hpp
class Sampler;            // sampler.hpp
class SlowRequests;       // slow_requests.hpp
class StageHistograms;    // stages.hpp
class ReadGate;           // read_gate.hpp
class WaitList;           // wait_list.hpp

struct Services {
    boost::asio::io_context& io;
    const config::Config& config;
    server::Queries& queries;
    server::DataAccess& data;
    CallerSessions& sessions;
    ReadGate& gate;
    WaitList& role_waiters;  // woken when this member's role changes, or it gains or loses its quorum
    Sampler& sampler;
    RoleChanges& role_changes;
    SlowRequests& slow_requests;
    StageHistograms& stages;
    AuditLog& audit;
    MemberQueries& members;
    DiskFactsReader& disks;
    CallerCredentials& credentials;
    std::map<std::string, const tls::Endpoint*> https{};  // by the kind of port
};

// Each function adds the routes of one part; their answers are described in api/openapi.json. `services` must outlive
// the router.
void add_command_routes(Router& router, Services& services);       // commands.cpp: ZooKeeper's /commands
void add_shed_routes(Router& router, Services& services);          // commands/shed.cpp
void add_snapshot_routes(Router& router, Services& services);      // commands/snapshot.cpp
void add_backup_routes(Router& router, Services& services);        // api/backup.cpp
void add_past_routes(Router& router, Services& services);          // api/past.cpp
void add_metric_routes(Router& router, Services& services);        // prometheus.cpp: /metrics
void add_tree_routes(Router& router, Services& services);          // api/tree_reads.cpp
void add_tree_write_routes(Router& router, Services& services);    // api/tree_writes.cpp
void add_transfer_routes(Router& router, Services& services);      // api/tree_transfers.cpp
void add_grant_routes(Router& router, Services& services);         // api/lock_grants.cpp
void add_change_routes(Router& router, Services& services);        // api/changes.cpp
void add_event_routes(Router& router, Services& services);         // api/events.cpp
void add_session_routes(Router& router, Services& services);       // api/sessions.cpp
void add_watch_routes(Router& router, Services& services);         // api/watches.cpp
void add_lock_routes(Router& router, Services& services);          // api/locks.cpp
void add_ensemble_routes(Router& router, Services& services);      // api/ensemble.cpp
void add_limit_routes(Router& router, Services& services);         // api/limits.cpp
void add_tenant_routes(Router& router, Services& services);        // api/tenants.cpp
void add_credential_routes(Router& router, Services& services);    // api/credentials.cpp
void add_server_info_routes(Router& router, Services& services);   // api/server_info.cpp
void add_top_routes(Router& router, Services& services);           // api/top.cpp
void add_load_routes(Router& router, Services& services);          // api/load.cpp
void add_slow_request_routes(Router& router, Services& services);  // api/slow_requests.cpp
void add_history_routes(Router& router, Services& services);       // api/history.cpp
void add_health_routes(Router& router, Services& services);        // health.cpp
void add_audit_routes(Router& router, Services& services);         // api/audit.cpp
void add_openapi_routes(Router& router, Services& services);       // api/openapi.cpp
void add_page_routes(Router& router, Services& services);          // page.cpp

/// The response to /metrics, in Prometheus' text format. It contains no secrets or user names. Its only paths are
/// children of the root that any client could list. `services` must outlive the coroutine.
[[nodiscard]] boost::asio::awaitable<http::Response> metrics_reply(Services& services);

}  // namespace zabd::admin
