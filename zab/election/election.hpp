// Fast leader election: every voter sends its vote to all voters until a quorum agrees on a leader.
//
// Source    ZooKeeper's fast leader election (docs/internals/zab.md). The vote with the higher epoch wins, then the
//           higher zxid, then the higher server id. Differences from ZooKeeper:
//           1. A round is decided as soon as a quorum agrees and every other voter has voted in this round or is
//              unreachable. We wait for better votes only while a voter is missing. ZooKeeper always waits.
//           2. We vote only for a server that we heard ourselves in this round. Other voters may have a connection to
//              it while we have none (hazard Z-56). A zabd server that has been silent for a second counts as not
//              heard.
//           3. Between equal histories, disk space, priority and distance count before the server id (ranking.hpp).
// Effects   none. Time is an argument.
//
// - A vote counts only in its own round (tally.hpp). After a decision our vote stays until the next round.
// - A voter whose disk does not finish its writes cannot vote. It says so, and nobody waits for it.
// - A leader that stepped down first votes for the follower that it chose as its successor: for 1 s, or until the link
//   to that follower breaks. Then it votes as usual.
// - A voter that has just failed to gather a quorum yields: at first it does not stand, and votes only for a history as
//   new as its own. So it ranks last also among ZooKeeper servers, and still leads if no other server can.
// - A voter whose data prove nothing sends zxid -1. Nobody counts its vote, and it counts no votes, because its disk
//   may have lost transactions that it acknowledged (hazard Z-15). Exceptions: bootstrap.hpp. If it must not be taken
//   for an empty one, it sends an epoch above 0.
// - A voter with a history follows no leader that would overwrite it (peer_timelines.hpp).
// - Voters whose server lines differ by one voter elect together (peer_members.hpp).
// - Only the committed membership elects. During a reconfiguration its leader needs servers that cannot vote yet, so
//   these follow any server that reports that it leads.
// - One object lives as long as the process, because it answers LOOKING voters even while we have a role.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "wire/election_packets.hpp"
#include "zab/configuration.hpp"
#include "zab/election/bootstrap.hpp"
#include "zab/election/peer_members.hpp"
#include "zab/election/peer_timelines.hpp"
#include "zab/election/ranking.hpp"
#include "zab/election/tally.hpp"
#include "zab/election/voter_availability.hpp"
#include "zab/ensemble_id.hpp"
#include "zab/events.hpp"
#include "zab/evidence.hpp"
#include "zab/membership.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace zabd::zab {

class Election {
public:
    /// `autocreate`: see Options.
    Election(ServerId self, Membership membership, std::string config_text, bool autocreate = true);
    Election(const Election&) = delete;
    Election& operator=(const Election&) = delete;

    struct Begin {
        std::optional<Zxid> zxid;  // last one in our log. nullopt: we have no history that may be counted
        Epoch current_epoch = 0;
        std::optional<ServerId> successor{};  // the target of a leadership transfer; it has our entire history
        bool disk_is_new = true;  // without `zxid`: nothing on our disk says that there has ever been an ensemble
        HistoryIdentity identity{};
        bool disk_full = false;
        std::uint8_t priority = 0;
        std::optional<ServerId> designated{};  // named by a leader that has left: it wins without votes
        Millis yields_for{0};
        std::uint8_t remoteness = 0;
        bool has_records = false;     // without `zxid`: we have data to lose nevertheless
        std::optional<Zxid> copy{};   // without `zxid`: our data are a file copy, which ends here
        bool awaits_archive = false;  // without `zxid`: we only follow a leader that the others have
        std::string earlier_data{};   // these two: see Evidence
        ArchiveEnds archived{};
    };
    /// Begins a new round.
    void begin(Instant now, const Begin& own, std::vector<Output>& out);
    void on(Instant now, const ElectionMessage& message, std::vector<Output>& out);
    void on(Instant now, const ElectionLink& link, std::vector<Output>& out);
    void tick(Instant now, std::vector<Output>& out);
    /// We no longer lead or follow, and cannot vote yet. Until we begin a round or abstain, other voters hear nothing.
    void leave();
    /// Tells the other voters not to wait for us, because our disk is stalled.
    void abstain(std::vector<Output>& out);

    /// Sets the committed membership, if reconfiguration is enabled. Must not be called during a round.
    void set_members(const Configuration& members);

    /// The leader elected in this round. Stays until the next round begins.
    [[nodiscard]] std::optional<ServerId> winner() const;
    /// After the decision, a quorum reported that it follows another server, which says that it leads.
    [[nodiscard]] bool superseded() const { return superseded_; }
    [[nodiscard]] const PeerTimelines& peer_timelines() const { return peer_timelines_; }
    /// We treat the ensemble as new: our empty log is its whole history.
    [[nodiscard]] bool forms_new() const { return eligibility_ == Eligibility::kNew; }
    /// The highest epoch that other voters reported when we treated the ensemble as new. We may have promised it
    /// ourselves, and lost that promise with our disk.
    [[nodiscard]] Epoch epoch_reported() const { return epoch_reported_; }
    /// The winner's epoch is established, and our history is of its ensemble. Our notifications say so from here on.
    void established(Epoch epoch, const HistoryIdentity& identity);
    /// What we name in place of our file while we are established: a leader may go by another list (member_lists.hpp).
    void set_lines_in_use(std::string text) { lines_in_use_ = std::move(text); }
    /// The known reasons why there is no leader, in complete sentences.
    [[nodiscard, gnu::cold]] std::string why_no_leader(Instant now) const;
    /// For an elected leader that waits for voters: why they stay away. May be empty.
    [[nodiscard, gnu::cold]] std::string why_not_followed() const;
    /// A leader that serves without us among its members, by its last notification.
    [[nodiscard]] std::optional<ServerId> omitted_by() const;
    /// The notification that we currently send.
    [[nodiscard]] wire::Notification notification() const;
    [[nodiscard]] std::vector<ServerId> other_voters() const { return availability_.other_voters(); }

private:
    /// What our history, or the lack of one, permits.
    enum class Eligibility : std::uint8_t {
        kHistory,
        kNone,      // without a history: our vote does not count
        kSupports,  // without a history: our vote counts if it is for another server
        kNew,       // no voter has a history: our vote counts
        kCopies,    // all voters have file copies: our vote counts
    };

    [[nodiscard]] bool looking() const { return state_ == wire::PeerState::kLooking; }
    [[nodiscard]] bool admissible(const ElectionMessage& message) const;
    void handle_looking(Instant now, const ElectionMessage& message, std::vector<Output>& out);
    void handle_settled(ServerId from, const PeerVote& peer);
    void check_superseded(const ElectionMessage& message);
    [[nodiscard]] bool quorum_agrees(Tally::Among among, const PeerVote& peer) const;
    [[nodiscard]] bool leader_agrees(Tally::Among among, const PeerVote& peer) const;
    [[nodiscard]] bool takes_part() const { return eligibility_ != Eligibility::kNone; }
    [[nodiscard]] bool yields() const { return stands_from_ && own_.zxid >= 0; }
    [[nodiscard]] bool counted() const;
    void update_eligibility(Instant now, std::vector<Output>& out);
    [[nodiscard]] Vote own_vote() const;
    [[nodiscard, gnu::cold]] std::string why_not_counted() const;
    void set_eligibility(Instant now, Eligibility eligibility, std::vector<Output>& out);
    void answer(const ElectionMessage& message, std::vector<Output>& out) const;
    [[nodiscard]] Vote first_choice() const;
    [[nodiscard]] Vote best_vote() const;
    [[nodiscard]] bool refused(ServerId candidate) const;
    void forget_silent_voters(Instant now, std::vector<Output>& out);
    void drop_successor(Instant now, std::vector<Output>& out);
    /// Changes our vote if a better one is known.
    void reconsider(Instant now, std::vector<Output>& out);
    void change_vote(Instant now, const Vote& vote, std::vector<Output>& out);
    void look_for_quorum(Instant now);
    [[nodiscard]] bool all_heard() const;
    void decide(const Vote& vote);
    void send_to_all(std::vector<Output>& out) const;

    ServerId self_;
    Membership membership_;
    std::string config_text_;
    std::string lines_in_use_;
    bool reconfigurable_ = false;

    enum class Participation : std::uint8_t { kActive, kLeft, kAbstains } participation_ = Participation::kActive;
    wire::PeerState state_ = wire::PeerState::kLooking;
    bool established_ = false;  // the winner's epoch is established
    Vote own_;                  // our vote for ourselves
    struct Successor {
        ServerId server{};
        Instant until{};
    };
    std::optional<Successor> successor_;
    Instant begun_at_{};
    std::pair<std::int64_t, std::int64_t> last_winner_{};  // and its round
    std::optional<Instant> stands_from_;                   // while we yield
    Vote vote_;                                            // while looking: the one that we send; then the winner's
    Eligibility eligibility_ = Eligibility::kHistory;
    bool autocreate_;
    Begin begun_;  // this round
    Epoch epoch_reported_ = 0;
    bool superseded_ = false;

    std::optional<Instant> decide_at_;  // a quorum agrees, and we wait for better votes until then
    Instant send_at_{};                 // when to send our vote again
    Millis send_pause_{0};

    Bootstrap bootstrap_;
    VoterAvailability availability_;
    PeerMembers peer_members_;
    PeerTimelines peer_timelines_;
    Ranking ranking_;
    Tally tally_;
};

}  // namespace zabd::zab
