// The leader's answer to reconfig requests. It makes ZooKeeper's checks, in ZooKeeper's order. It also refuses
// lines that a server could not read, or with which it could not serve.
//
// Rules     Each request becomes one transaction: the new members, or an error. Only a server itself knows its other
//           ports, its addresses and its certificate. So each connected server whose addresses change is asked first
//           (CheckLine). An objection refuses the request, and so does silence.
//           New servers get no data before a permitted request names them. If the new members need one of them for a
//           quorum, the request waits for it as long as for a check. If that is too short, the server still
//           synchronises, so a later attempt succeeds.
// Order     Nothing is proposed during the checks and the change, so other requests wait. A second reconfig that has
//           waited gets ReconfigInProgress, even though the first is committed by then.
#pragma once

#include "core/context.hpp"
#include "core/ensemble/peers.hpp"
#include "core/outputs.hpp"
#include "core/proposer.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::core {

class Reconfigs {
public:
    static constexpr Millis kCheckTimeout{3000};

    /// `peers` outlives this.
    Reconfigs(const EnsembleContext& core, Peers& peers) : core_(core), peers_(peers) {}

    /// Requires that this server leads and may propose. `origin`: the learner that has forwarded the request, if any.
    /// False: the request waits for checks.
    bool propose(LinkId origin, const Requester& requester, std::string_view body, Outputs& out);
    void on(const LineChecked& checked);
    [[nodiscard]] bool is_checked() const { return waiting_ && wait_is_over(); }
    /// Requires is_checked(), and that zab accepts proposals. Returns the request's origin.
    LinkId propose_checked(Outputs& out);

    /// Call it when all requests are handled that waited while nothing could be proposed.
    void note_requests_handled() { in_progress_ = in_progress_ && core_.zab().members().proposed(); }
    /// The learner is gone, and treats its request as lost.
    void forget(LinkId origin);
    void stop_serving() {
        in_progress_ = false;
        end_waiting();
    }

private:
    struct Waiting {
        LinkId origin;
        SessionId session;
        Xid xid;
        std::vector<wire::Id> identities;
        std::string body;
        std::map<LinkId, ServerId> unanswered;
        std::optional<zab::Membership> lacks_quorum;  // until new servers have synchronised
        Instant deadline;
        std::string objection{};
    };
    [[nodiscard]] bool wait_is_over() const;
    void decide(const Requester& requester, std::string_view body, const std::string& objection, Outputs& out);
    std::optional<Waiting> end_waiting();

    EnsembleContext core_;
    Peers& peers_;
    std::optional<Waiting> waiting_;
    std::uint64_t check_number_ = 0;
    bool in_progress_ = false;  // requests that are handled now came before the last reconfig was committed
};

}  // namespace zabd::core
