// Closes a new ensemble before it serves its first client (Options::first_tenants).
//
// Rules     A leader whose tree has only the built-in nodes proposes, before any other write: that /, /zookeeper and
//           /zookeeper/quota are read-only, and then the tenants, in one transaction. So a leader that is lost halfway
//           leaves a tree that the next one closes again, and a tree with nodes is never touched.
#pragma once

#include "core/context.hpp"
#include "core/ensemble/member_role.hpp"

namespace zabd::core {

class FirstTenants {
public:
    /// The references outlive this.
    FirstTenants(const EnsembleContext& core, const MemberRole& role) : core_(core), role_(role) {}

    /// Before the member's clients and learners are served.
    void begin_serving(Outputs& out);
    /// Call it before the writes that have waited for the leader to accept any.
    void propose_if_due(Outputs& out) {
        if (due_) propose(out);
    }

private:
    void propose(Outputs& out);

    EnsembleContext core_;
    const MemberRole& role_;
    bool due_ = false;
};

}  // namespace zabd::core
