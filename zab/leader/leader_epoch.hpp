// The epoch of a leader, and the phases in which it is established. The leader's other parts read the current phase
// here.
//
// - The phases follow each other in order, and none is left out. A standalone server serves from the start, in the
//   epoch of its history.
// - The epoch is established when a quorum has ACKed NEWLEADER. We belong to that quorum: our initial history and the
//   current epoch are durable. The initial history is committed from then on (hazard Z-26).
// - A quorum is a set of voters, never a number (hazard Z-27).
//
// Order     The epoch is above every epoch that we have accepted, and above our whole history. It is on our disk as the
//           accepted epoch before a learner hears of it.
// Effects   none: the caller saves the hard state. Time is an argument.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "wire/quorum.hpp"
#include "zab/hard_state_tracker.hpp"
#include "zab/replica.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <set>

namespace zabd::zab {

class LeaderEpoch {
public:
    enum class Phase : std::uint8_t {
        kCollecting,  // waiting for FOLLOWERINFOs
        kPromising,   // saving our accepted epoch
        kPromised,    // waiting for ACKEPOCHs
        kSyncing,     // waiting for ACKs of NEWLEADER
        kServing,
    };

    /// `standalone`: there are no other members. The other arguments outlive this.
    LeaderEpoch(const Replica& replica, const HardStateTracker& hard_state, bool standalone, Instant now);

    /// A quorum has said which epochs it accepted, and `number` is above them.
    void choose(Epoch number, const wire::RecordedEpochs& recorded);
    /// Our own promise is on disk.
    void promise_saved(Instant now);
    /// A quorum has promised to follow in this epoch.
    [[gnu::cold]] void begin_sync(Instant now);
    void count_newleader_ack(ServerId voter);
    /// The voter's link has closed.
    void forget(ServerId voter) { newleader_acks_.erase(voter); }
    /// Establishes the epoch, if that is due. True once at most.
    [[nodiscard]] bool establish();
    /// A reconfig of this epoch is committed, and `leader` leads its members.
    void designate(Zxid reconfig, ServerId leader);
    /// A learner has got further with its synchronisation.
    void note_progress(Instant now) { progress_at_ = now; }

    [[nodiscard]] bool standalone() const { return standalone_; }
    [[nodiscard]] Phase phase() const { return phase_; }
    [[nodiscard]] bool established() const { return phase_ == Phase::kServing; }
    /// The epoch is established, or lacks only this server's ACK of NEWLEADER beside our own disk.
    [[nodiscard]] bool established_with(ServerId server) const;
    /// The whole history that we began with has been delivered.
    [[nodiscard]] bool may_serve() const { return established() && replica_.delivered() >= history_initial_; }
    /// The epoch, or 0 until it is chosen.
    [[nodiscard]] Epoch number() const { return number_; }
    /// The recorded epochs, which end with this one or are empty.
    [[nodiscard]] const wire::RecordedEpochs& recorded() const { return recorded_; }
    /// Ours, which end with that of this epoch once it is chosen.
    [[nodiscard]] const Timelines& timelines() const { return hard_state_.leaders_timelines(); }
    /// The last zxid of the history that we began with.
    [[nodiscard]] Zxid history_initial() const { return history_initial_; }
    /// The last proposal. Before the first one it is the start of the epoch, once a quorum has promised to follow in
    /// it.
    [[nodiscard]] Zxid proposed() const;
    [[nodiscard]] Zxid committed_for_learners() const;
    /// The zxid counter has run out, so the ensemble needs a new epoch.
    [[nodiscard]] bool counter_exhausted() const {
        return !standalone_ && proposed().counter() >= replica_.options().counter_max;
    }
    /// The committed members do not let us lead.
    [[nodiscard]] bool removed() const;
    /// The leader that this reconfig transaction designated. nullopt: it is not a committed reconfig of this epoch.
    [[nodiscard]] std::optional<ServerId> leader_after(Zxid zxid) const;
    /// After a reconfig that has removed us: the server that we named to our learners as their leader.
    [[nodiscard]] std::optional<ServerId> designated() const;
    [[nodiscard]] Instant progress_at() const { return progress_at_; }

private:
    [[nodiscard]] bool entered_durably() const;

    const Replica& replica_;
    const HardStateTracker& hard_state_;
    bool standalone_;
    Phase phase_;
    Zxid history_initial_;
    Epoch number_;
    wire::RecordedEpochs recorded_;
    std::set<ServerId> newleader_acks_;
    std::map<Zxid, ServerId> leaders_after_;  // by committed reconfig
    Instant progress_at_;                     // counts until we serve
};

}  // namespace zabd::zab
