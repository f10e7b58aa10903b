// What a QuorumPeer starts with: its options, which do not change while it runs, and the state of its disk.
#pragma once

#include "base/hard_state.hpp"
#include "base/ids.hpp"
#include "base/time.hpp"
#include "wire/txn_dialect.hpp"
#include "zab/membership.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::zab {

/// Highest counter that is used in an epoch. The rest is reserved for transactions that may be in flight.
inline constexpr Counter kCounterMax = 0xffffffff - (Counter{1} << 20);
/// Epochs are signed numbers on the wire. No server accepts this one, as there would be no epoch for the next leader.
inline constexpr Epoch kEpochMax = 0x7fffffff;

/// How long a server that has just started waits for its archives.
inline constexpr Millis kArchiveWait{4000};

/// See evidence.hpp.
struct EvidenceOptions {
    std::string set_aside{};         // if the server starts empty: the path of former data beside ours
    std::vector<Branch> archived{};  // where the server itself has noted that its archive ends
    std::size_t archives = 0;        // each gives one ArchiveRead, sooner or later
    Millis wait = kArchiveWait;      // from Start on
};

struct Options {
    ServerId self{1};  // also the top byte of its session ids
    Membership membership{{ServerId{1}}};
    std::string config_text{};  // the membership as peers get it: "server.1=...\nversion=0". Empty: standalone
    bool autocreate = true;     // empty voters may found an ensemble: see election/bootstrap.hpp
    EvidenceOptions evidence{};
    Millis tick{2000};    // sessions also expire at multiples of it
    int init_limit = 10;  // ticks without progress that discovery and synchronisation may last
    int sync_limit = 5;   // ticks that a peer may be silent, or a member lag
    /// The heartbeat timeout between zabd servers, which send ten heartbeats a second. It applies to a leader that a
    /// quorum misses, and to a quorum that its leader misses. 0: only sync_limit applies.
    Millis silence{700};
    Counter counter_max = kCounterMax;        // lower in tests
    std::size_t window_bytes_max = 32 << 20;  // of records kept in memory for learners that lag a little
    std::size_t catch_up_bytes = 1 << 20;     // read from the log at once, for learners that lag more
    std::size_t link_credit_bytes = 1 << 20;  // of records that a learner is sent before its link must have drained
    /// Called when the first ZooKeeper server joins an ensemble that serves: how long to let it wait.
    std::function<Millis()> zookeeper_delay{};
    /// Whether a transaction creates a tenant's record (tenant_guard.hpp).
    bool (*adds_tenant)(std::string_view txn) = nullptr;
    bool enforces_tenants = true;  // false in tests, for a member that other members take for 0.6.0
    bool reconfig_enabled = false;
    bool standalone_enabled = true;      // false: a single voter is an ensemble, and elects itself
    bool multi_address = false;          // this server accepts lines with several addresses
    wire::ZookeeperDialect zookeeper{};  // holds while a ZooKeeper server is a member
    std::uint8_t priority = 0;           // of the voters that are up to date, one with the highest shall lead
    bool repairs = true;  // corrupt files, or a tree that differs from the majority's, cause DistrustData
    std::optional<Instant> repaired_at{};  // when that last happened

    /// Without a leader, clients may read in read-only mode. So a partitioned member leaves its role.
    bool serves_read_only = false;
    std::uint64_t timeline_seed = 1;  // random, and another at each start

    [[nodiscard]] Millis init_timeout() const { return tick * init_limit; }
    [[nodiscard]] Millis sync_timeout() const { return tick * sync_limit; }
    /// A member with more lag does not begin to serve.
    [[nodiscard]] Millis serving_lag_max() const { return sync_timeout() / 2; }
    /// How long an elected server and its voters wait for a sign of each other. 0: for init_limit.
    [[nodiscard]] Millis election_timeout() const { return silence * 3 / 2; }
    /// The lag up to which a learner with a slow link keeps its clients' connections, and its leader's log.
    [[nodiscard]] Millis backlog_max() const { return 6 * tick * sync_limit; }
    /// Between two PINGs. The peer's limits may count in shorter ticks than ours.
    [[nodiscard]] Millis ping_interval() const { return std::min(tick / 2, Millis(1000)); }
    /// The members may change. The first ones are those of `config_text`.
    [[nodiscard]] bool reconfigurable() const { return reconfig_enabled && !config_text.empty(); }
    [[nodiscard]] bool standalone() const {
        return standalone_enabled && !reconfigurable() && membership.voters() == std::set{self} &&
               membership.observers().empty();
    }
};

/// The state of the disk at start.
struct Recovered {
    Zxid applied{};    // last transaction in the recovered state. Delivery begins after it
    Zxid log_begin{};  // the log has the records after this one
    HardState hard_state;
    std::vector<Zxid> epoch_ends{};  // last zxid of each past epoch, above log_begin and up to `applied`
};

}  // namespace zabd::zab
