// The options of the core. They do not change while it runs.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "session/options.hpp"
#include "wire/feed.hpp"
#include "wire/keeper.hpp"
#include "zab/options.hpp"
#include "znode/limit_rules.hpp"
#include "znode/prepare.hpp"
#include "znode/reaper.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace zabd::core {

/// Of the results of a multiRead. ClickHouse never splits a batch, so only the send buffers limit its answers.
inline constexpr std::size_t kMultiReadBytesMax = 32 << 20;

/// How clients get their identities (clients/authentication.hpp).
struct AuthenticationOptions {
    std::size_t identities_max = 1000;  // per connection
    std::string super_digest;           // "user:base64(hash(user:password))"; empty: nobody is super
    std::string super_certificate;      // subject of the client certificate that is super; empty: none is
    bool digest_enabled = true;
    std::string digest_algorithm = "SHA1";
    bool sasl = false;                     // a shell answers CheckSaslToken
    bool sasl_may_fail = false;            // a client whose SASL authentication fails stays connected
    std::vector<std::string> super_users;  // SASL ids
    /// Names that clients may expect of this ensemble, by the scheme "ensemble". Empty: any. nullopt: no such scheme.
    std::optional<std::vector<std::string>> ensemble_names;
    std::size_t failed_logins_max = 20;  // see LoginLimit
    /// A client without an identity of one of these schemes may only authenticate. Empty: no such restriction.
    std::vector<std::string> enforced_schemes;
};

struct Options {
    zab::Options zab;
    session::Options sessions;
    znode::PrepareOptions prepare;
    znode::ReaperOptions reaper;
    AuthenticationOptions authentication;

    // Requests.
    WallTime start{};  // when the server started; a standalone server derives its session ids from it
    std::size_t request_bytes_max = 1048575;       // the shell enforces it, except for clients that expect Keeper
    std::size_t outstanding_max = 16'000;          // writes that one member has in flight: see WriteWindow
    std::uint64_t write_window_bytes = 256 << 10;  // the smallest size of that window
    std::size_t client_queue_bytes_max = 4 << 20;  // per client: requests that wait, for example for an earlier write
    std::size_t watches_max = 1 << 20;             // per connection
    /// Recent watch events, kept for clients with persistent watches that reconnect. 0: none.
    std::size_t event_history_bytes_max = 8 << 20;
    std::size_t feed_window_bytes = wire::kFeedWindowBytes;
    std::size_t snapshot_page_bytes = 256 << 10;
    bool audit = false;      // report clients' changes as Audited
    Millis slow_request{0};  // report requests that take at least this long, with their stages (Event); 0: none
    bool linearizable_reads = false;  // a quorum confirms every read, as if the client had sent a sync before it

    std::uint16_t keeper_flags = wire::kAllFeatures;  // that this server may announce: see keeper_flags.hpp

    // The disk.
    std::uint64_t log_overhead_bytes_max = 4096 + 80;  // what a record takes in the log beyond its transaction, at most
    /// Bytes of LogSpaceLeft that writes leave free, so that sessions can still be opened and closed (log_space.hpp).
    std::uint64_t log_reserve_bytes = 4 << 20;
    /// Changes are collected for so long before they go to the checkpoint, unless they are many.
    Millis image_interval{0};

    // Protection against noisy neighbours.
    std::uint64_t work_per_step = 200'000;       // about 2 ms; see work.hpp
    std::uint64_t work_per_time_slice = 0;       // 0: the shell gives no TimeSpent
    std::size_t send_buffer_bytes = 1 << 20;     // per client: at so much unsent output, its requests and events wait
    std::size_t large_answer_bytes = 256 << 10;  // see admission.hpp
    std::size_t event_bytes_max = 256 << 20;     // of events that wait for all clients together
    std::uint64_t in_flight_bytes_max = 256 << 20;  // of a member's window, and of writes that wait for its credit
    std::uint64_t state_bytes_max = 0;       // that this server has memory for; 0: any. See state_memory_budget.hpp
    std::uint64_t watch_bytes_reserved = 0;  // watches may take these, and what the state leaves of its budget
    znode::LimitRules limit_rules;           // a rule of the same name in znode::kLimitsPath replaces one here
    std::vector<std::string> first_tenants;  // their names: see first_tenants.hpp

    // The ensemble.
    std::size_t voters_min = 2;      // after a reconfig
    Millis hold_max{2000};           // how long requests wait for a leader before their clients are disconnected
    bool holds_half_timeout = true;  // clients that have their sessions may wait longer than that: see Availability
    std::size_t sends_max = 3;  // of a write after which the leader is lost each time; see RequestOrder::drop_suspect()
    std::size_t packet_bytes_max = 4 << 20;  // of one packet from another server
    /// If our state and a snapshot that is arriving take more together, our tree is evicted (Residence).
    std::uint64_t two_states_bytes_max = UINT64_MAX;
};

/// When the first ZooKeeper server joins, clients need this time to get passwords that it accepts
/// (password_rotation.hpp). 0: they do not get any. The server that joins would time out after init_limit.
[[nodiscard]] inline Millis rotation_time(const Options& options) {
    return options.sessions.zookeeper_passwords
               ? std::min(options.sessions.rotation_max, options.zab.tick * options.zab.init_limit / 2)
               : Millis(0);
}

}  // namespace zabd::core
