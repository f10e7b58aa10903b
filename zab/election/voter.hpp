// When this server takes part in an election, with which history, and by which members. An observer is a voter here
// too, although nobody counts its vote.
//
// Phases    It pauses, looks for a leader, and has a role, again and again. Attempts says how long the pause is. A
//           standalone server never looks.
// Disk      A vote promises a history that survives a power cut, so we look only when no write to the disk is pending.
//           If that takes long we abstain, and the others do not wait for us (hazard Z-48).
// History   We vote with the end of our log and our current epoch. If the disk may have lost transactions that we
//           acknowledged, we report no history.
// Members   The election goes by the committed members, and every notification has them. A server that hears of newer
//           ones leaves its round, saves them, and looks again.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "wire/election_packets.hpp"
#include "zab/configuration.hpp"
#include "zab/election/election.hpp"
#include "zab/events.hpp"
#include "zab/replica.hpp"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace zabd::zab {

/// How often a server may try to lead or follow.
///
/// Rule      after an attempt that has failed, the next one begins no sooner than a pause after its beginning. The pause
///           doubles with each failure in a row, and stays short enough for a healed network to be noticed soon.
/// Failure   an attempt that never served; or that served in the same epoch as the one before, and not for long: something
///           breaks the link each time. Any other end of a role is followed by an election at once.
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
        std::optional<ServerId> designated{};  // by a leader that a change has removed: it leads without an election
    };
    /// What a notification says besides our vote.
    struct NotificationFlags {
        bool misses_leader = false;
        bool asks = false;
    };

    /// `replica` outlives this.
    explicit Voter(Replica& replica);

    /// Recovery is over, and there are other members.
    void start(Instant now) { look_again_at_ = now; }
    void on(Instant now, const ElectionMessage& message, Outputs& out) { election_.on(now, message, out); }
    void on(Instant now, const ElectionLink& link, Outputs& out) { election_.on(now, link, out); }
    void tick(Instant now, Outputs& out);
    void notify(std::vector<ServerId> to, NotificationFlags flags, Outputs& out) const;

    /// We have no role. Begins a round if that is due. Returns the winner when there is one, and then our role begins.
    [[nodiscard]] std::optional<ServerId> elect(Instant now, Outputs& out);
    /// Our role serves from here on.
    void serve(Epoch epoch);
    /// Our history has got its id while we serve.
    void announce_identity();
    [[gnu::cold]] void end_role(Instant now, const NextLeader& next_leader);
    /// True: the time is over in which a designated leader may gather its quorum.
    [[nodiscard]] bool designation_expires(Instant now);
    /// True: our disk has kept us from the election for too long, and we have just said so.
    [[nodiscard]] bool abstain_if_late(Instant now, Outputs& out);
    /// We have no role, and take part in no election any more.
    void withdraw(Outputs& out);

    /// True: the committed members are others now, and the election has got them.
    [[nodiscard]] bool update_members();
    /// True: the sender goes by older members, and it is time to tell it ours.
    [[nodiscard]] bool corrects(Instant now, const wire::Notification& received);
    /// The sender's members, if they are newer than ours and of our ensemble.
    [[nodiscard]] std::optional<Configuration> newer_members(const wire::Notification& received) const;
    /// We have no role.
    void learn(Instant now, Configuration members, Outputs& out);

    [[nodiscard]] const Election& election() const { return election_; }
    [[nodiscard]] bool looking() const { return phase_ == Phase::kLooking; }
    [[nodiscard]] bool has_role() const { return phase_ == Phase::kInRole; }
    /// We take no part, and have said so.
    [[nodiscard]] bool abstains() const { return abstains_; }
    /// Our disk may have lost transactions that we acknowledged, or holds a fuzzy snapshot without the records that
    /// make it consistent.
    [[nodiscard]] bool no_history() const;
    /// Whole sentences.
    [[nodiscard, gnu::cold]] std::string why_no_leader(Instant now) const;

private:
    enum class Phase : std::uint8_t { kPausing, kLooking, kInRole };

    void begin_round(Instant now, Outputs& out);
    void leave_round();

    Replica& replica_;
    Election election_;
    ElectionBackoff backoff_;
    Phase phase_ = Phase::kPausing;
    bool abstains_ = false;
    std::optional<Instant> look_again_at_;  // when to begin the next round
    NextLeader next_leader_;                // for that round
    std::optional<Instant> designated_until_;
    std::optional<Zxid> members_version_;  // that the election has
    Instant correct_at_{};
};

}  // namespace zabd::zab
