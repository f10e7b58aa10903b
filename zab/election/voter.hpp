// Drives this server's elections: when it takes part, with which history and with which membership. An observer uses
// this class too, although its vote is not counted.
//
// - The server cycles through pausing, looking for a leader and having a role. ElectionBackoff sets the length of the
//   pause. A standalone server never looks.
// - A vote promises a history that survives a power cut, so we look only when no write to the disk is pending. If that
//   takes long we abstain, and the others do not wait for us (hazard Z-48).
// - We vote with the end of our log and our current epoch. If the disk may have lost transactions that we acknowledged,
//   we report no history. So we do while we wait for our archive, and new evidence begins a new round (evidence.hpp).
// - The election uses the committed membership, which every notification carries. A server that learns of a newer one
//   leaves its round, saves it, and starts a new round.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "wire/election_packets.hpp"
#include "zab/configuration.hpp"
#include "zab/election/election.hpp"
#include "zab/events.hpp"
#include "zab/evidence.hpp"
#include "zab/lag.hpp"
#include "zab/replica.hpp"
#include "zab/round_trips.hpp"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace zabd::zab {

/// Exponential backoff between a server's attempts to lead or follow.
///
/// Rules     After a failed attempt, the next one starts no sooner than one pause after the failed one started. The
///           pause doubles with each consecutive failure, up to a limit that still notices a healed network quickly.
///           An attempt has failed if it never served, or if it served only briefly and in the same epoch as the
///           previous one: then something keeps breaking the link. After any other attempt the election starts at once.
class ElectionBackoff {
public:
    static constexpr Millis kPauseFirst{50};
    static constexpr Millis kPauseMax{800};

    void begin(Instant now) {
        begun_at_ = now;
        new_epoch_ = served_ = false;
    }
    void serves(Epoch epoch) {
        served_ = true;
        new_epoch_ = std::exchange(epoch_served_, epoch) != epoch;
    }
    /// Returns when the next attempt may begin.
    [[nodiscard]] Instant end(Instant now) {
        if (served_ && (new_epoch_ || now - begun_at_ > kPauseMax)) {
            pause_ = Millis(0);
            return now;
        }
        return std::max(now, begun_at_ + std::exchange(pause_, std::clamp(pause_ * 2, kPauseFirst, kPauseMax)));
    }

private:
    Instant begun_at_{};
    bool served_ = false;
    bool new_epoch_ = false;
    Epoch epoch_served_ = 0;
    Millis pause_{0};
};

class Voter {
public:
    /// Who shall lead after a role has ended.
    struct NextLeader {
        std::optional<ServerId> successor{};   // chosen when we stepped down; we vote for it
        std::optional<ServerId> designated{};  // named by a leader that a reconfig removed; needs no election
    };
    /// What a notification says besides our vote.
    struct NotificationFlags {
        bool misses_leader = false;
        bool asks = false;
    };

    /// The arguments outlive this.
    Voter(const Replica& replica, const Evidence& evidence, const RoundTrips& round_trips);

    /// Recovery is over, and there are other members.
    void start(Instant now) { look_again_at_ = now; }
    void on(Instant now, const ElectionMessage& message, Outputs& out) { election_.on(now, message, out); }
    void on(Instant now, const ElectionLink& link, Outputs& out) { election_.on(now, link, out); }
    void tick(Instant now, Outputs& out);
    void notify(std::vector<ServerId> to, NotificationFlags flags, Outputs& out) const;

    /// Call it while we have no role. Starts a round if one is due. Returns the winner once there is one; our role
    /// begins then.
    [[nodiscard]] std::optional<ServerId> elect(Instant now, Outputs& out);
    /// Our role serves from here on.
    void serve(Epoch epoch);
    /// Call it when our history is given its id while we serve.
    void announce_identity();
    [[gnu::cold]] void end_role(Instant now, const NextLeader& next_leader);
    /// We were elected, and gathered no quorum. Until we serve, or for a while, we let other candidates go first.
    void note_failed_candidacy(Instant now);
    /// True: the time for a designated leader to gather its quorum has just run out.
    [[nodiscard]] bool designation_expires(Instant now);
    /// True: our disk has kept us from the election for too long, and we have just said so.
    [[nodiscard]] bool abstain_if_late(Instant now, Outputs& out);
    /// Withdraws from all further elections. Requires that we have no role.
    void withdraw(Outputs& out);

    /// Passes the committed membership to the election. True: it has changed.
    [[nodiscard]] bool update_members();
    /// True: the sender has an older membership, and it is time to send it ours.
    [[nodiscard]] bool correction_due(Instant now, const wire::Notification& received);
    /// The sender's members, if they are newer than ours and of our ensemble.
    [[nodiscard]] std::optional<Configuration> newer_members(const wire::Notification& received) const;
    /// Leaves this round for newer members. The next begins once they are saved. Requires that we have no role.
    void look_again(Instant now);

    [[nodiscard]] const Election& election() const { return election_; }
    [[nodiscard]] bool looking() const { return phase_ == Phase::kLooking; }
    [[nodiscard]] bool has_role() const { return phase_ == Phase::kInRole; }
    /// We take no part, and have said so.
    [[nodiscard]] bool abstains() const { return abstains_; }
    /// In complete sentences.
    [[nodiscard, gnu::cold]] std::string why_no_leader(Instant now) const;

private:
    enum class Phase : std::uint8_t { kPausing, kLooking, kInRole };

    [[nodiscard]] bool disk_ready() const { return replica_.settled() && replica_.stalled() <= Lag::kSlow; }
    void begin_round(Instant now, Outputs& out);
    void leave_round();

    const Replica& replica_;
    const Evidence& evidence_;
    const RoundTrips& round_trips_;
    std::size_t evidence_revision_ = 0;  // of this round
    Election election_;
    ElectionBackoff backoff_;
    Phase phase_ = Phase::kPausing;
    bool abstains_ = false;
    std::optional<Instant> look_again_at_;  // when to begin the next round
    NextLeader next_leader_;                // for that round
    std::optional<Instant> designated_until_;
    std::optional<Zxid> members_version_;  // that the election has
    Instant correct_at_{};
    std::optional<Instant> yields_until_;
    Millis yield_time_{0};  // in each round until then
};

}  // namespace zabd::zab
