// Cluster IDs, which identify an entire history. They decide where timelines cannot (branches.hpp): with ZooKeeper, for
// data of releases before 0.4.0, before the first write after a restore, and if two timeline chains do not overlap.
//
// - A server announces the ensemble's number, which is part of the session key, if the key was marked when the
//   ensemble formed. A server that was migrated in place from ZooKeeper's files announces 1. One that was ever in a
//   mixed ensemble announces 0.
// - Where that number does not tell histories apart, the hard state has an id of its own (base/lineage.hpp). A restore
//   picks it at random. A migrated ensemble takes the number of its key, once a quorum has that key and no ZooKeeper
//   server is a member. Data of 0.2.0 lack this id.
// - A server with neither id refuses to join an ensemble that never had a ZooKeeper server, unless it has that
//   ensemble's key. It also refuses if the ensemble is more than kRestoreEpochGap ahead.
// - Members that were restored from one state by several commands may have different ids. As long as one has logged
//   nothing it has nothing to lose, so it may take a sibling's id. But it votes for no sibling with records: that may
//   be a member which was missed when the same backup was restored again.
#pragma once

#include "base/hard_state.hpp"
#include "base/ids.hpp"
#include "wire/election_packets.hpp"

#include <cstdint>

namespace zabd::zab {

/// A history that is more epochs ahead than this was restored or recovered.
inline constexpr Epoch kRestoreEpochGap = 500;

/// The ensemble's number, or 0 if there is no history or its ensemble is unknown. Here and below, `last` is the last
/// zxid of the log.
[[nodiscard]] std::uint64_t ensemble_id(const HardState& state, Zxid last);
/// The stored lineage, with the id that operators and backups use for the history, if it has one yet.
[[nodiscard]] Lineage lineage_of(const HardState& state, Zxid last);
/// The id to assign to a history that has none, once the server serves and has its leader's key. kNone: no id is to be
/// assigned.
[[nodiscard]] HistoryId id_to_assign(const HardState& state, Zxid last);
/// The id in this server's reports (peer_reports.hpp); 0: it has none yet.
[[nodiscard]] std::int64_t reported_id(const HardState& state);
/// Whether reported_id() is `id`, or will be once this history is given its id.
[[nodiscard]] bool known_as(const HardState& state, std::int64_t id);
/// Stores what a zabd leader has sent with its history.
void adopt_identity(HardState& state, const ClusterSecret& key, const Lineage& leaders);

/// What a server knows of its own history.
struct HistoryIdentity {
    std::uint64_t ensemble = 0;               // ensemble_id()
    HistoryId history_id = HistoryId::kNone;  // as stored
    std::uint64_t key = 0;                    // the number in the key; 0 without a history
    bool unused = false;                      // restored, and nothing was logged since
    Branch branch{};                          // empty without a history that counts
    bool restored = false;
};
[[nodiscard]] HistoryIdentity identity_of(const HardState& state, Zxid last);

enum class HistoryMatch : std::uint8_t { kSame, kSibling, kForeign };  // kSame also without evidence
/// Compares our history with that of a notification's sender. `epoch`: our current epoch.
[[nodiscard]] HistoryMatch match_history(const HistoryIdentity& own, std::int64_t epoch,
                                         const wire::Notification& received);
/// Whether both IDs are known and differ. A server with one of these histories would lose it by following a leader with
/// the other.
[[nodiscard]] bool foreign(const HistoryIdentity& one, const HistoryIdentity& other);

/// Our disk dates from when the ensemble was new, and we have not synchronised since. So it holds everything that we
/// ever acknowledged, which is nothing.
[[nodiscard]] bool is_founder(const HardState& state);

}  // namespace zabd::zab
