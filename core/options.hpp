// The options of the core. They do not change while it runs.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "session/credentials.hpp"
#include "wire/txn_dialect.hpp"
#include "zab/participant.hpp"
#include "znode/limit_rules.hpp"
#include "znode/prepare.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace zabd::core {

struct Options {
    ServerId server{1};  // this server; also the top byte of its session ids
    Millis tick{2000};   // sessions expire at multiples of this
    Millis session_timeout_min{4000};
    Millis session_timeout_max{40'000};
    WallTime start{};  // when the server started; a standalone server derives its session ids from it
    std::size_t outstanding_max = 16'000;          // writes that one member has in flight: see WriteWindow
    std::uint64_t write_window_bytes = 256 << 10;  // the smallest size of that window
    std::size_t client_queue_bytes_max = 4 << 20;  // per client: requests that wait, for example for an earlier write
    std::size_t watches_max = 1 << 20;             // per connection
    /// Recent watch events, kept for clients with persistent watches that reconnect. 0: none.
    std::size_t event_history_bytes_max = 8 << 20;
    std::size_t identities_max = 1000;  // per connection
    bool reconfig_enabled = false;      // the members may change; a standalone server answers Unimplemented
    std::string super_digest;           // "user:base64(hash(user:password))"; empty: nobody is super
    std::string super_certificate;      // subject of the client certificate that is super; empty: none is
    bool digest_auth_enabled = true;
    std::string digest_algorithm = "SHA1";
    bool sasl = false;                     // a shell answers CheckSaslToken
    bool sasl_may_fail = false;            // a client whose SASL authentication fails stays connected
    std::vector<std::string> super_users;  // SASL ids
    /// Names that clients may expect of this ensemble, by the scheme "ensemble". Empty: any. nullopt: no such scheme.
    std::optional<std::vector<std::string>> ensemble_names;
    std::size_t failed_logins_max = 20;  // see LoginLimit
    /// A client without an identity of one of these schemes may only authenticate. Empty: no such restriction.
    std::vector<std::string> enforced_schemes;
    Millis reap_interval{60'000};  // how often to look for containers to delete
    std::uint32_t reaps_per_minute_max = 10'000;
    bool ttl_nodes_wait_for_interval = false;  // they go with the containers, at their rate, and not at their deadlines
    bool ttl_nodes_are_paced = false;          // they count for reaps_per_minute_max
    Millis never_used_container_max{0};        // delete containers that never had a child after this time; 0: never
    std::uint64_t log_overhead_bytes_max = 4096 + 80;  // what a record takes in the log beyond its transaction, at most
    /// Bytes of LogSpaceLeft that writes leave free, so that sessions can still be opened and closed (log_space.hpp).
    std::uint64_t log_reserve_bytes = 4 << 20;
    /// Changes are collected for so long before they go to the checkpoint, unless they are many.
    Millis image_interval{0};
    znode::PrepareOptions prepare;
    Counter counter_max = zab::kCounterMax;

    // Protection against noisy neighbours.
    std::uint64_t work_per_step = 200'000;       // about 2 ms; see work.hpp
    std::uint64_t work_per_lap = 0;              // 0: the shell gives no TimeSpent
    std::size_t send_buffer_bytes = 1 << 20;     // per client: at so much unsent output, its requests and events wait
    std::size_t large_answer_bytes = 256 << 10;  // see admission.hpp
    std::size_t event_bytes_max = 256 << 20;     // of events that wait for all clients together
    std::uint64_t in_flight_bytes_max = 256 << 20;  // of a member's window, and of writes that wait for its credit
    std::uint64_t state_bytes_max = 0;       // that this server has memory for; 0: any. See state_memory_budget.hpp
    std::uint64_t watch_bytes_reserved = 0;  // watches may take these, and what the state leaves of its share
    znode::LimitRules limit_rules;           // a rule of the same name in znode::kLimitsPath replaces one here

    // The ensemble. Without other members this server is standalone, and leads.
    zab::Membership membership{{ServerId{1}}};
    std::string config_text;         // the membership as text, for peers and /zookeeper/config. Empty: standalone
    std::size_t voters_min = 2;      // after a reconfig
    bool standalone_enabled = true;  // false: a single voter is an ensemble
    bool multi_address = false;      // a reconfig may give a server several addresses
    /// False: sessions that began on this server cannot create ephemerals, like ZooKeeper's local ones without
    /// upgrades.
    bool own_sessions_make_ephemerals = true;
    wire::ZookeeperDialect zookeeper;  // holds while a ZooKeeper server is a member
    std::uint8_t leader_priority = 0;
    bool may_form_ensemble = true;   // this server may form a new ensemble with others if none of them has a history
    int init_limit = 10;             // ticks
    int sync_limit = 5;              // ticks
    Millis silence{700};             // see zab::Options
    Millis hold_max{2000};           // how long requests wait for a leader before their clients are disconnected
    bool holds_half_timeout = true;  // clients that have their sessions may wait longer than that: see Availability
    std::size_t sends_max = 3;  // of a write after which the leader is lost each time; see RequestOrder::drop_suspect()
    std::size_t packet_bytes_max = 4 << 20;   // of one packet from another server
    std::size_t window_bytes_max = 32 << 20;  // committed records kept in memory for learners that lag a little
    /// If our state and a snapshot that is arriving take more together, our tree is evicted (Residence).
    std::uint64_t two_states_bytes_max = UINT64_MAX;
    bool read_only_enabled = false;  // without a leader, clients that accept read-only mode may read
    /// While a ZooKeeper server is a member, sessions get the passwords that ZooKeeper computes.
    bool zookeeper_passwords = true;
    Millis renewal_max{8000};  // see renewal_time()
    bool repairs = true;       // this and the next three: see zab::Options
    std::optional<Instant> repaired_at;
    std::uint64_t timeline_seed = 0;
    std::vector<Branch> archived;
    bool audit = false;      // report clients' changes as Audited
    Millis slow_request{0};  // report requests that take at least this long, with their stages (Event); 0: none
    bool linearizable_reads = false;  // a quorum confirms every read, as if the client had sent a sync before it
};

/// When the first ZooKeeper server joins, clients need this time to get passwords that it accepts
/// (password_rotation.hpp). 0: they do not get any. The server that joins would time out after init_limit.
[[nodiscard]] inline Millis renewal_time(const Options& options) {
    return options.zookeeper_passwords ? std::min(options.renewal_max, options.tick * options.init_limit / 2)
                                       : Millis(0);
}

}  // namespace zabd::core
