// Packets on the election port: notifications, which carry a vote, and the hello that opens a link.
//
// Source    ZooKeeper's fast leader election, notification format 2. Older formats are read, to refuse their senders.
//
// zabd servers add a NotificationExtension at the end, which ZooKeeper servers do not read.
#pragma once

#include "base/ids.hpp"
#include "base/lineage.hpp"
#include "base/timeline.hpp"

#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::wire {

enum class PeerState : std::int32_t { kLooking = 0, kFollowing = 1, kLeading = 2, kObserving = 3 };

/// Observers send this for leader, zxid and epoch: they do not vote.
inline constexpr std::int64_t kNoVote = std::numeric_limits<std::int64_t>::min();

/// Sent by zabd servers only.
struct NotificationExtension {
    std::uint64_t ensemble = 0;   // ensemble of the sender's history. 0: it has no history, or does not know
    bool established = false;     // the sender follows or leads in an epoch that a quorum has accepted
    bool misses_leader = false;   // the sender has not heard the leader that it follows for a while
    bool asks = false;            // the sender wants to know whether the receiver hears its leader
    bool disk_full = false;       // of the sender
    std::uint8_t priority = 0;    // the sender's zabd.leaderPriority
    HistoryId history{};          // stored in the sender's hard state
    Branch branch{};              // the sender's own, whomever it votes for. Sent only if it has timelines
    bool restored = false;        // a restore or recovery began its history
    bool earlier_data = false;    // it is empty, but has evidence of earlier data
    bool copied = false;          // its data are a file copy, which counts only with those of all voters
    std::uint8_t remoteness = 0;  // above 0: the sender is farther from a quorum than another voter

    friend bool operator==(const NotificationExtension&, const NotificationExtension&) = default;
};

/// Numbers are signed because ZooKeeper compares them so. zxid -1: the sender has no history that may be counted.
struct Notification {
    PeerState state = PeerState::kLooking;
    std::int64_t leader = kNoVote;
    std::int64_t zxid = kNoVote;
    std::int64_t round = 0;        // "electionEpoch": the sender's logical clock
    std::int64_t epoch = kNoVote;  // "peerEpoch": current epoch of the proposed leader
    std::int32_t version = 2;      // of this format
    std::string config{};          // the sender's committed configuration; from version 2 on
    std::optional<NotificationExtension> zabd{};

    /// The sender is ZooKeeper before 3.5.
    [[nodiscard]] bool too_old() const { return version < 2; }
    friend bool operator==(const Notification&, const Notification&) = default;
};
[[nodiscard]] std::string encoded_notification(const Notification& notification);
/// nullopt if malformed. In older formats the last fields are missing: then the version is 0, and the epoch the zxid's.
[[nodiscard]] std::optional<Notification> decode_notification(std::string_view payload);

inline constexpr std::size_t kNotificationBytesMax = 524'288;

inline constexpr std::size_t kHelloAddressBytesMax = 2048;

/// First bytes on an election link, from the server that dialled.
struct Hello {
    std::int64_t server = 0;
    std::vector<std::string> addresses;  // "host:port" of the sender's election port; very old servers send none

    friend bool operator==(const Hello&, const Hello&) = default;
};
/// At least one address. All releases can read a hello with one address, and those from 3.6 on one with several.
[[nodiscard]] std::string encoded_hello(const Hello& hello);
struct HelloOutcome {
    enum class Kind : std::uint8_t { kIncomplete, kWhole, kMalformed } kind = Kind::kIncomplete;
    Hello hello;
    std::size_t bytes = 0;  // length of the hello
};
/// `bytes`: everything received so far.
[[nodiscard]] HelloOutcome decode_hello(std::string_view bytes);

}  // namespace zabd::wire
