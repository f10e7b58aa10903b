// Connects session::Tracker with Zab: runs the session clock, sends a learner's reports, and lets a leader propose the
// end of expired sessions.
//
// Rules     Sessions age only while this server serves and has contact with a quorum. A leader without that contact
//           may miss what clients do at other members, so it expires nothing (hazard Z-64).
#pragma once

#include "core/context.hpp"
#include "core/ensemble/member_role.hpp"
#include "core/ensemble/request_router.hpp"

namespace zabd::core {

class SessionUpkeep {
public:
    /// The references outlive this.
    SessionUpkeep(const EnsembleContext& core, const ClientCallbacks& clients, const MemberRole& role,
                  RequestRouter& router)
        : core_(core), clients_(clients), role_(role), router_(router) {}

    void begin_serving(AttachmentsSeen seen, Outputs& out);
    /// Applies an attachment, which is logged as an error transaction, and disconnects a client that has moved.
    void applied(const wire::TxnHeader& header, Outputs& out);
    /// With each batch of inputs. Returns by how much the session clock has advanced.
    Millis time_passed(Outputs& out);

    /// With each batch of inputs. Calls expire(), unless sessions from earlier batches wait for RunDeferredWork.
    void check_deadlines(Outputs& out);
    /// Proposes the end of expired sessions, while the work budget lasts.
    void expire(Outputs& out);
    [[nodiscard]] bool has_work() const { return core_.sessions.has_expired() && may_expire(); }

private:
    [[nodiscard]] bool clients_can_be_heard() const;
    [[nodiscard]] bool may_expire() const {
        return role_.accepts_writes() && role_.leads() && core_.zab().hears_quorum();
    }

    EnsembleContext core_;
    const ClientCallbacks& clients_;
    const MemberRole& role_;
    RequestRouter& router_;
    Instant uptime_{};  // of zab, up to which the session clock is advanced
    Instant report_at_{};
};

}  // namespace zabd::core
