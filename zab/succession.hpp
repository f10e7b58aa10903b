// How one history takes the place of another. A successor is restored, recovered, founded beside earlier data, or
// continued from file copies or without its former quorum. A drill is a restore that only tests a backup, and is no
// successor (base/lineage.hpp).
//
// 1. Inquiry. A member that starts with an unused restored state listens before it takes part in an election, because a
//    leader notifies its absent members every second. While another history serves and contacts it, it stands aside.
//    If their voters differ, it does so until its restart, because silence may be just an outage. So a drill or a
//    clone that production can reach never begins.
// 2. Beginning. Until the first transaction, each leader takes its epoch from the clock (epoch_floor.hpp). So fencing
//    tokens keep rising, and the epoch tells every member how long locks must wait.
// 3. Fence. A member saves a fence, and stands aside for good, if one of its members' addresses has a later, restored
//    history that has served. It keeps its data. The address tells a successor from a clone. For this, a successor
//    answers every server of an earlier history, and voters also send their votes to their observers. A server also
//    saves a fence if its archive speaks against its history (evidence.hpp). A drill fences nobody.
//
// A sole voter asks nobody before it leads. If it has always been alone, and an ensemble with another leader has it as
// a member, then it has lost or rolled back its data and runs on an outdated zoo.cfg. So it stands aside.
//
// An empty server has no history by which to tell its ensemble from another, so it compares addresses. If a line of its
// file leads to an ensemble that has its id and other members elsewhere, it stands aside until its own ensemble calls.
//
// Effects   none. Time is Replica::uptime().
#pragma once

#include "base/time.hpp"
#include "zab/events.hpp"
#include "zab/evidence.hpp"
#include "zab/hard_state_tracker.hpp"
#include "zab/replica.hpp"

#include <map>
#include <optional>
#include <string>

namespace zabd::zab {

class Succession {
public:
    /// A leader's next notification, the longest pause before it dials again, and a dial back.
    static constexpr Millis kInquiry{3000};

    /// The arguments outlive this.
    Succession(const Replica& replica, HardStateTracker& hard_state, Evidence& evidence)
        : replica_(replica), hard_state_(hard_state), evidence_(evidence) {}

    /// The log is recovered.
    void start(Outputs& out);
    void set_wall_clock(WallTime wall) { wall_ = wall; }
    void on(const ElectionMessage& message, Outputs& out);
    void begin_serving() { inquires_ = false; }
    /// We begin a history with an empty tree, and no operator has asked for that.
    void note_founding() { founded_ = true; }
    /// Saves a fence if the evidence asks for one. `in_role`: we serve, or are about to.
    void weigh_evidence(bool in_role, Outputs& out) {
        if (const auto verdict = evidence_.take_verdict(in_role, founded_); !verdict.empty()) fence(verdict, out);
    }

    /// True: the sender has an earlier history than our restored one, and shall get our notification now.
    [[nodiscard]] bool answer_due(const ElectionMessage& message);
    /// True: the sender's members may be those of a replaced history, so their version says nothing.
    [[nodiscard]] bool may_have_replaced_members(const wire::Notification& received) const;
    /// We begin to lead. Returns the epoch that ours must exceed, or 0.
    [[nodiscard, gnu::cold]] Epoch begin_leading(Outputs& out);

    [[nodiscard]] bool stands_aside() const {
        return fenced() || claimed_by_ || stray_line_ || (inquires_ && (awaits_restart_ || rival_is_recent()));
    }
    /// In complete sentences. Requires stands_aside().
    [[nodiscard, gnu::cold]] std::string why_aside() const;
    /// A server that has lately said that it serves another history than our restored one.
    [[nodiscard]] std::optional<ServerId> rival() const { return rival_is_recent() ? rival_ : std::nullopt; }

private:
    [[nodiscard]] bool fenced() const {
        return replica_.hard_state().fenced && replica_.hard_state().has_history && !inspected_;
    }
    [[gnu::cold]] void fence(const std::string& cause, Outputs& out);
    [[nodiscard]] bool rival_is_recent() const { return replica_.uptime() - rival_heard_at_ < kInquiry; }
    void check_lines(const ElectionMessage& message, Outputs& out);
    [[nodiscard]] bool claims_sole_voter(const ElectionMessage& message) const;
    [[nodiscard]] bool has_left_its_quorum() const;
    [[nodiscard]] bool has_other_history(const wire::Notification& received) const;
    [[nodiscard]] bool has_other_quorums(const wire::Notification& received) const;
    [[nodiscard]] bool is_at_members_address(const ElectionMessage& message) const;

    const Replica& replica_;
    HardStateTracker& hard_state_;
    Evidence& evidence_;
    WallTime wall_{};
    bool inspected_ = false;  // a former member runs standalone, which its fence does not forbid
    bool founded_ = false;
    bool inquires_ = false;
    bool awaits_restart_ = false;
    std::map<ServerId, Instant> answered_at_;
    bool peer_has_earlier_data_ = false;
    std::optional<ServerId> claimed_by_;  // see claims_sole_voter()
    std::optional<ServerId> stray_line_;  // our line for this server leads to another ensemble
    std::optional<ServerId> rival_;
    Instant rival_heard_at_{};  // or our start
};

}  // namespace zabd::zab
