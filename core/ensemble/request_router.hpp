// Routes what this server's clients need of the leader: writes, syncs and revalidations of sessions.
//
// Rules     A leader handles them together with the requests of its learners (leader_requests.hpp). A learner forwards
//           them (forwarding.hpp). A standalone server leads an ensemble of one.
// Invariant Nothing is in flight between two roles: stop_serving() and leader().forget_learners() drop it all.
#pragma once

#include "core/context.hpp"
#include "core/ensemble/forwarding.hpp"
#include "core/ensemble/leader_requests.hpp"
#include "core/ensemble/member_role.hpp"
#include "core/ensemble/peers.hpp"
#include "core/ensemble/revalidations.hpp"
#include "core/ensemble/syncs.hpp"

#include <cstddef>
#include <string_view>

namespace zabd::core {

class RequestRouter {
public:
    /// The references outlive this.
    RequestRouter(const EnsembleContext& core, const ClientCallbacks& clients, const MemberRole& role, Peers& peers)
        : core_(core),
          role_(role),
          forwarding_(core, clients, role, peers, revalidations_, syncs_),
          leader_requests_(core, clients, role, peers, revalidations_, syncs_) {}

    // --- for clients ---
    void submit(const Requester& requester, wire::OpCode op, std::string_view body, Outputs& out);
    /// Counts the writes that were submitted here and are not applied yet, even if their clients have gone.
    [[nodiscard]] const WriteWindow& window() const {
        return role_.leads() ? leader_requests_.window() : forwarding_.window();
    }
    /// Whether the log has space for a write of so many bytes. A learner refuses a write itself only if its own disk
    /// and its leader's are both full, because each refusal by the leader is logged and uses up reserved space.
    [[nodiscard]] bool has_log_space_for(wire::OpCode op, std::size_t bytes) const;
    /// For a learner. False if its leader may be ZooKeeper, and would not understand this write.
    [[nodiscard]] bool leader_can_parse(wire::OpCode op, std::string_view body) const;
    /// The leader's answer will be in revalidations().
    void revalidate(wire::Revalidation revalidation, ConnectionId connection, Outputs& out);
    [[nodiscard]] Revalidations& revalidations() { return revalidations_; }
    /// Call it after a sync has joined syncs(). A lone one is sent at once. Otherwise it waits for RunDeferredWork, so
    /// that the syncs which have arrived together share a confirmation.
    void sync_joined(Outputs& out) {
        if (!syncs_.awaits_confirmation()) confirm_syncs(out);
    }
    [[nodiscard]] Syncs& syncs() { return syncs_; }

    // --- for the core ---
    /// A learner's request, or the leader's answer.
    void on(zab::PacketForCore&& from, Outputs& out);
    void on(const zab::Revoked& revoked, Outputs& out) { forwarding_.on(revoked, out); }
    void on(const Backpressure& pressure);
    void update_windows();
    [[nodiscard]] bool has_syncs_to_confirm() const { return syncs_.needs_confirmation() && role_.available(); }
    void confirm_syncs(Outputs& out);
    void applying(std::size_t bytes) {
        forwarding_.applying(bytes);
        leader_requests_.applying(bytes);
    }
    void applied(const wire::TxnHeader& header);
    void stop_serving();
    [[nodiscard]] LeaderRequests& leader() { return leader_requests_; }
    [[nodiscard]] const LeaderRequests& leader() const { return leader_requests_; }

private:
    EnsembleContext core_;
    const MemberRole& role_;
    Revalidations revalidations_;
    Syncs syncs_;
    Forwarding forwarding_;
    LeaderRequests leader_requests_;
    int pressure_percent_ = 0;
};

}  // namespace zabd::core
