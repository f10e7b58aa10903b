// The role in which this server serves its clients, and the metrics of elections and downtime.
//
// Order     zab's role is ahead of this one. zab announces a role only when the history before it is delivered, and the
//           pipeline passes the role on only when that history is applied. So a server that serves has the state that
//           its leader began with. The end of a role may be announced late too, so available() also asks zab.
// Use       start(), and then for each change: stop_serving() if serving(), change(), and begin_serving() if the new
//           role serves. A standalone server leads once, and counts no election.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "core/context.hpp"
#include "core/outputs.hpp"
#include "zab/events.hpp"

#include <cstdint>

namespace zabd::core {

/// The shortest lease: how long a member answers clients after its last confirmation (clients/availability.hpp).
inline constexpr Millis kLeaseMin{1000};

/// What a member that begins to serve knows of the attachments since it last served.
enum class AttachmentsSeen : std::uint8_t {
    kAll,
    kNotAll,       // a leader in between, or the present one, records no attachments
    kNeverServed,  // this is the member's first role, and its leader records attachments
};

class MemberRole {
public:
    explicit MemberRole(const CoreContext& core) : core_(core) {}

    /// Hot restart: the old process has served in this epoch.
    void inherit(Epoch epoch_served) { epoch_served_ = epoch_served; }
    void start();
    void stop_serving();
    void change(const zab::RoleChanged& changed, Outputs& out);
    [[nodiscard]] AttachmentsSeen begin_serving();
    /// Call it after each input: zab reports a role only once it serves, and the election is over earlier.
    void note_election();
    void count_applied(const wire::TxnHeader& header);

    /// Whether requests are answered, as far as the role goes.
    [[nodiscard]] bool serving() const { return serving_; }
    [[nodiscard]] bool has_served() const { return epoch_served_ != 0; }
    [[nodiscard]] Instant unserved_since() const { return unserved_since_; }
    /// Valid while we serve.
    [[nodiscard]] bool leads() const { return role_ == zab::Role::kLeading; }
    /// kNone unless we serve as a learner.
    [[nodiscard]] LinkId leader_link() const { return leader_link_; }
    /// Reads can be answered now, as far as the role goes.
    [[nodiscard]] bool available() const {
        return serving_ && core_.zab().serving() && (!leads() || core_.zab().accepts());
    }
    /// Writes can be proposed or forwarded now.
    [[nodiscard]] bool accepts_writes() const { return available() && (!leads() || core_.pipeline.may_prepare()); }
    /// Our leader records attachments, and understands wire::Revalidation::Claim.
    [[nodiscard]] bool records_attachments() const { return core_.zab().recorded().first != 0; }
    /// Our leader may be a ZooKeeper server.
    [[nodiscard]] bool may_follow_zookeeper() const {
        return !leads() && core_.zab().hard_state().mixed() && !records_attachments();
    }

private:
    void begin_looking();
    void count_served();

    CoreContext core_;
    zab::Role role_ = zab::Role::kLooking;
    bool serving_ = false;
    LinkId leader_link_ = LinkId::kNone;
    Epoch epoch_served_ = 0;  // the last one, by this process or before a hot restart
    Instant unserved_since_;
    bool looking_ = false;  // no leader is known
    Instant looking_since_;
    Instant leader_known_at_;
};

}  // namespace zabd::core
