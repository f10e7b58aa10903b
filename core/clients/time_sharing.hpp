// Gives clients their turns, and charges each time slice (work.hpp) to the client that it has served.
//
// Order     The Scheduler's turns alternate with the turns of clients that wait for Admission's credit.
// Time      A turn lasts a sixteenth of a batch. It begins with a new time slice, and may span several. A client's
//           first request is a time slice by itself, so a pipeline of slow requests is noticed after one of them.
#pragma once

#include "core/clients/admission.hpp"
#include "core/clients/connection_table.hpp"
#include "core/clients/scheduler.hpp"
#include "core/context.hpp"

#include <cstdint>
#include <optional>
#include <utility>

namespace zabd::core {

class TimeSharing {
public:
    /// The references outlive this.
    TimeSharing(const CoreContext& core, ConnectionTable& connections, Scheduler& scheduler, Admission& admission)
        : core_(core), connections_(connections), scheduler_(scheduler), admission_(admission) {}

    [[nodiscard]] bool has_turns() const { return scheduler_.has_turns() || admission_.can_grant_credit(); }
    /// Calls serve(Client&), which returns whether the client wants more, while there are turns and work is left.
    /// False: WorkKind::kClients is interrupted.
    [[nodiscard]] bool run_turns(auto&& serve) {
        while (open_ || (has_turns() && core_.work.left() && core_.machine().is_consistent())) {
            if (core_.work.awaits_time(WorkKind::kClients)) return false;
            if (!open_ && !begin_turn()) continue;
            bool more = true;
            if (turn_continues() && core_.machine().is_consistent()) {
                served_ = open_->client->id;
                more = serve(*open_->client);
            }
            if (more && core_.work.awaits_time(WorkKind::kClients)) return false;
            end_turn(more);
        }
        return true;
    }
    /// During serve().
    [[nodiscard]] bool turn_continues() const {
        return core_.work.done() < open_->end && !core_.work.time_slice_is_over();
    }

    void begin_batch() { served_ = last_sender_ = ConnectionId::kNone; }
    /// A frame of the client is about to be executed outside a turn.
    void note_bypass(const Client& client) {
        served_ = client.id;
        if (std::exchange(last_sender_, client.id) != client.id) core_.work.shorten_time_slice();
    }
    /// After each time slice, with the result of Work::end_time_slice().
    void charge(std::uint64_t overrun);

private:
    struct OpenTurn {
        Client* client;  // stays valid, because only TimeSpent may follow an interruption
        FairQueue::Turn turn;
        std::uint64_t debt;
        std::uint64_t begin;  // of Work::counted()
        std::uint64_t end;    // of Work::done()
    };
    /// False: the next client has gone.
    [[nodiscard]] bool begin_turn();
    void end_turn(bool more);

    CoreContext core_;
    ConnectionTable& connections_;
    Scheduler& scheduler_;
    Admission& admission_;

    std::optional<OpenTurn> open_;
    bool for_credit_ = false;                         // the open turn, or else the last one
    ConnectionId served_ = ConnectionId::kNone;       // in this time slice
    ConnectionId last_sender_ = ConnectionId::kNone;  // in this batch
};

}  // namespace zabd::core
