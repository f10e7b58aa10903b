// All queries of a core: its status, its history, and its nodes, sessions, watches and connections. Large results come
// in slices, so that a query does not make clients wait.
//
// Effects   none. Const functions, called between two steps of the core. Those that look at nodes need
//           Inspector::is_consistent().
// Bounds    a slice looks at no more than the caller allows, and says where the next one begins. What changes between
//           two slices may or may not be seen. What exists during all slices is seen exactly once (a watch: unless
//           other watches of the same connection are removed meanwhile).
// Rules     Tenants and ACLs are checked as for a client with the given identities. Without READ permission on a node it learns
//           only that it exists, as the list of its parent's children shows.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "core/clients/client_image.hpp"
#include "core/credential_use.hpp"
#include "core/full_state.hpp"
#include "core/inspect/load_stats.hpp"
#include "core/inspect/tree_query.hpp"
#include "core/status.hpp"
#include "wire/acl.hpp"
#include "wire/connect.hpp"
#include "wire/health_record.hpp"
#include "wire/requests.hpp"
#include "zab/configuration_tracker.hpp"
#include "zab/events.hpp"
#include "zab/learner_status.hpp"
#include "znode/access_decision.hpp"
#include "znode/acl_rules.hpp"
#include "znode/ephemerals.hpp"
#include "znode/limit_rules.hpp"
#include "znode/watches.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace zabd::wire {
struct TenantAnswer;
struct TenantQuestion;
}  // namespace zabd::wire

namespace zabd::zab {
class QuorumPeer;
}

namespace zabd::core {

struct SessionView {
    SessionId id = SessionId::kNone;
    Millis timeout{0};
    std::optional<ConnectionId> connection{};  // if its client is connected to this server
    std::size_t ephemerals = 0;
    std::size_t watches = 0;  // paths that it watches on this server
};
struct SessionsAnswer {
    std::vector<SessionView> sessions{};
    SessionId next = SessionId::kNone;  // kNone: there are no more
    std::size_t total = 0;
};

struct WatchView {
    std::string path;
    SessionId session = SessionId::kNone;
    ConnectionId connection = ConnectionId::kNone;
    std::vector<znode::WatchKind> kinds{};
};
struct WatchCursor {
    ConnectionId connection = ConnectionId::kNone;  // kNone: from the start
    std::size_t offset = 0;
};
struct WatchesAnswer {
    std::vector<WatchView> watches{};   // in order of connections
    std::optional<WatchCursor> next{};  // nullopt: there are no more
    std::size_t total = 0;
};

/// Pairs of a session and a path, for the four-letter words that list them.
using SessionPaths = std::vector<std::pair<SessionId, std::string>>;
using PathSessions = std::vector<std::pair<std::string, std::vector<SessionId>>>;

/// Where a list of all ephemerals begins. Sessions of servers with an id from 128 on have negative ids.
inline constexpr znode::Ephemerals::Key kFirstEphemeral{SessionId{INT64_MIN}, NodeId{}};

struct CoreImpl;

/// Valid until the core's next step.
class Inspector {
public:
    explicit Inspector(const CoreImpl& core) : core_(core) {}

    // --- the server ---

    /// All metrics, in O(1).
    [[nodiscard]] Status status() const;
    /// Lacks the warnings that need files or a date. Nodes are named as by public_path().
    [[nodiscard]] wire::HealthRecord health(bool admits_anonymous = false) const;
    // These three are cheap enough for every turn of the event loop.
    [[nodiscard]] std::size_t outstanding() const;
    [[nodiscard]] std::size_t write_bytes() const;  // of writes in flight, and of large requests that wait
    [[nodiscard]] Unfinished unfinished() const;

    // --- peers ---

    [[nodiscard]] const zab::ConfigurationTracker& members() const;
    [[nodiscard]] const zab::QuorumPeer& zab() const;
    [[nodiscard]] std::vector<zab::LearnerStatus> learners() const;
    /// Whether this server leads and could transfer leadership to a follower.
    [[nodiscard]] bool can_step_down() const;
    /// Empty: RotateKey is allowed now.
    [[nodiscard]] std::string why_cannot_rotate_key() const;
    /// An input for the core of the new process.
    [[nodiscard]] zab::Inherited hot_restart_state() const;

    // --- storage ---

    [[nodiscard]] Zxid zxid_applied() const;
    /// The log must keep its records after this zxid, because a learner needs them. The highest zxid: no learner does.
    [[nodiscard]] Zxid log_needed() const;
    [[nodiscard]] bool has_zookeeper_member() const;
    /// See Availability.
    [[nodiscard]] bool backlogged() const;
    /// The log must allocate its next segment now, because writes may wait for it. Ask after each batch.
    [[nodiscard]] bool wants_log_segment() const;
    /// The state at zxid_applied(). O(n).
    void for_each_images(const ImagesVisitor& visit) const;
    /// The rest of the history, committed or not. nullopt: some of it is only on disk.
    [[nodiscard]] std::optional<std::vector<LogRecord>> unapplied_records() const;

    // --- nodes ---

    /// False: a transaction is half applied, and RunDeferredWork will finish it. Until then status() shows the state
    /// before it, and no query may read nodes.
    [[nodiscard]] bool is_consistent() const;
    [[nodiscard]] Residence residence() const;
    [[nodiscard]] NodeAnswer node(std::string_view path, znode::Identities identities) const;
    [[nodiscard]] const znode::Tenants& tenants() const;
    /// See tenant_queries.hpp.
    [[nodiscard]] wire::TenantAnswer answer(const wire::TenantQuestion& question, znode::Identities identities) const;
    [[nodiscard]] znode::AccessDecision decide_access(std::string_view path, wire::Permission wanted,
                                                      znode::Identities identities) const;
    /// Whether a tenant gives the identities none of these permissions, or the node exists and its ACL gives none.
    [[nodiscard]] bool forbids(std::string_view path, std::int32_t permissions, znode::Identities identities) const;
    [[nodiscard]] WalkAnswer walk(const WalkQuery& query, znode::Identities identities) const;
    /// The path as far as the identities could find it by listing nodes, and then kHiddenRest. That also stands for
    /// what is below a missing node, which may have had an ACL that hid it.
    [[nodiscard]] std::string shown_path(std::string_view path, znode::Identities identities) const;
    /// The same for texts that need no credentials. `admits_anonymous`: a client port lets in clients that have none.
    [[nodiscard]] std::string public_path(std::string_view path, bool admits_anonymous) const;
    /// Ephemerals with such a name that a walk would list. Looks at `max` of all ephemerals.
    [[nodiscard]] NamedNodes<znode::Ephemerals::Key> ephemerals_named(NameTest test, znode::Ephemerals::Key from,
                                                                      std::size_t max,
                                                                      znode::Identities identities) const;
    /// Nodes whose children a walk would list, and whose oldest or newest child has such a name and is not ephemeral.
    /// Looks at `max` of all nodes that have children. One that a compaction moves meanwhile may be missed.
    [[nodiscard]] NamedNodes<znode::Slot> parents_of_named(NameTest test, znode::Slot from, std::size_t max,
                                                           znode::Identities identities) const;
    /// See first_in_line.hpp.
    [[nodiscard]] std::optional<WallTime> first_in_line_since(std::string_view path) const;

    // --- clients ---

    /// At most `max` sessions in order of their ids, beginning with `from`.
    [[nodiscard]] SessionsAnswer sessions_page(SessionId from, std::size_t max) const;
    [[nodiscard]] std::optional<SessionView> session(SessionId id) const;
    /// Paths of at most `max` ephemerals of the session.
    [[nodiscard]] std::vector<std::string> ephemerals_of(SessionId id, std::size_t max) const;
    /// The client's state for a hot restart. nullopt: the client has to connect again.
    [[nodiscard]] std::optional<ClientImage> image_of(ConnectionId id) const;
    [[nodiscard]] bool is_connected(ConnectionId connection) const;
    /// What the shells need to know of a client without reading its frames. Cheap. The defaults if it has gone.
    struct ClientBrief {
        SessionId session = SessionId::kNone;
        wire::RequestHeader last_request{};  // that was executed
        bool expects_keeper = false;
    };
    [[nodiscard]] ClientBrief brief_of(ConnectionId connection) const;
    [[nodiscard]] std::optional<ConnectionStatus> connection(ConnectionId id) const;
    /// Secret: they may have the hashes of passwords. Empty if it has gone.
    [[nodiscard]] znode::Identities identities_of(ConnectionId id) const;
    /// At most `max` connections in order of their ids, beginning with `from`.
    [[nodiscard]] std::vector<ConnectionStatus> connections_page(ConnectionId from, std::size_t max) const;
    /// The page ends when it has `max` paths, or these have `bytes_max`.
    [[nodiscard]] WatchesAnswer watches_page(WatchCursor from, std::size_t max, std::size_t bytes_max = SIZE_MAX) const;
    [[nodiscard]] PathLoads path_loads() const;
    /// Namespaces are named only if public_path() shows the children of the root.
    [[nodiscard]] NamespaceLoads namespace_loads(bool admits_anonymous) const;
    /// The period before this one, and this one so far.
    [[nodiscard]] std::array<PeriodLoads, 2> client_loads() const;
    /// Secret: a client that knows the password can hijack the session.
    [[nodiscard]] wire::Password password_of(SessionId id) const;

    /// nullopt while the tree is not in memory. The table is then as it was. Cheap enough for every batch.
    struct KnownCredentials {
        const znode::CredentialTable& table;
        const znode::FileTokens& file_tokens;
        bool are_current = false;  // false: this member has not served since its start, and may have missed revocations
    };
    [[nodiscard]] std::optional<KnownCredentials> credentials() const;
    [[nodiscard]] const CredentialUses& credential_uses() const;
    /// Why this member, as the leader, would not write these records in one transaction. Empty: it would.
    [[nodiscard]] std::string why_refused(std::span<const znode::Credential> records) const;

    /// The rules in force, from the options and from the tree.
    [[nodiscard]] znode::LimitRules limit_rules() const;

    // --- four-letter words ---

    // The first two append about `max` entries, and return where the next slice begins.
    /// In order of sessions, and then of creation.
    std::optional<znode::Ephemerals::Key> list_ephemerals(znode::Ephemerals::Key from, std::size_t max,
                                                          SessionPaths& list, std::size_t bytes_max = SIZE_MAX) const;
    /// Those of the data table. All watchers of a path are in one slice. The first slice begins at 0.
    std::optional<std::size_t> list_watches_by_path(std::size_t from, std::size_t max, PathSessions& list) const;
    [[nodiscard]] znode::Watches::DataCounts watch_counts() const;
    [[nodiscard]] std::vector<ConnectionStatus> connections() const;
    [[nodiscard]] SessionsStatus sessions() const;
    [[nodiscard]] std::vector<DigestSample> digests() const;

private:
    const CoreImpl& core_;
};

}  // namespace zabd::core
