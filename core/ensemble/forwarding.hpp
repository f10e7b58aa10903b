// The requests that a learner forwards to its leader: writes, syncs, and session revalidations.
//
// Order     A forwarded write is in flight until its transaction is applied here, or the leader refuses it without a
//           transaction. The transactions come in the order of the requests, but a refusal may come early. The answer
//           to a sync or revalidation counts once all that was committed at its arrival is applied here.
// Rules     Conditions on czxids go to the leader once all voters have announced support. Until then this server's tree
//           decides, which misses a node that is replaced while the write is in flight.
// Errors    A malformed answer closes the link. An unexpected answer is ignored.
// Invariant Only a learner that serves has writes in flight. When it stops serving, their outcome is unknown.
#pragma once

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "base/ring.hpp"
#include "core/context.hpp"
#include "core/ensemble/least_latency.hpp"
#include "core/ensemble/member_role.hpp"
#include "core/ensemble/peers.hpp"
#include "core/ensemble/revalidations.hpp"
#include "core/ensemble/syncs.hpp"
#include "core/ensemble/write_window.hpp"
#include "core/outputs.hpp"
#include "core/proposer.hpp"
#include "wire/quorum.hpp"
#include "wire/txns.hpp"

#include <cstddef>
#include <string_view>
#include <utility>

namespace zabd::core {

class Forwarding {
public:
    /// All arguments outlive this.
    Forwarding(const EnsembleContext& core, const ClientCallbacks& clients, const MemberRole& role, Peers& peers,
               Revalidations& revalidations, Syncs& syncs)
        : core_(core),
          clients_(clients),
          role_(role),
          peers_(peers),
          revalidations_(revalidations),
          syncs_(syncs),
          window_(core.options),
          latency_(core.options) {}

    void forward(const Requester& requester, wire::OpCode op, std::string_view body, Outputs& out);
    /// `revalidation` is an encoded wire::Revalidation. The answer goes to Revalidations.
    void revalidate(Bytes revalidation, Outputs& out);
    /// Asks the leader to confirm the next group of syncs.
    void confirm_syncs(Outputs& out);
    /// A packet from the leader.
    void handle_answer(const wire::QuorumPacket& packet, Outputs& out);

    /// See revocations.hpp.
    void on(const zab::Revoked& revoked, Outputs& out);
    /// Call these for every transaction, in any role.
    void applying(std::size_t bytes) { latency_.committed(WriteWindow::cost_of(bytes)); }
    void applied(const wire::TxnHeader& header);
    void stop_serving() {
        forwarded_.clear();
        window_.clear();
        latency_.drop_sample();
    }
    void time_passed(int pressure_percent) {
        latency_.set_time(core_.now.monotonic);
        window_.time_passed(core_.now.monotonic, pressure_percent, latency_.estimate());
    }

    [[nodiscard]] const WriteWindow& window() const { return window_; }
    /// The last write in the history was refused because the leader's disk was full.
    [[nodiscard]] bool leader_refuses() const { return leader_refuses_; }

private:
    void handle_refusal(std::string_view txn, Outputs& out);
    void pop_forwarded();

    EnsembleContext core_;
    const ClientCallbacks& clients_;
    const MemberRole& role_;
    Peers& peers_;
    Revalidations& revalidations_;
    Syncs& syncs_;

    /// Requests that the leader has and whose transactions have not come. One that will get none has no session.
    Ring<std::pair<SessionId, Xid>> forwarded_;
    WriteWindow window_;  // of the same requests
    LeastLatency latency_;
    bool leader_refuses_ = false;
    wire::QuorumPacket request_{wire::PacketType::kRequest, kZxidUnknown};  // kept for the memory of its identities
};

}  // namespace zabd::core
