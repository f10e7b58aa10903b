// I-ORDER: a session's requests take effect in the order in which its client sent them, over all its connections. A
// write whose connection was lost may be executed or not, but not after a later request, and a later request that is
// answered sees it.
//
// Simulated clients never use an xid twice, so xids give the order.
#pragma once

#include "tests/sim/checkers/checker.hpp"

#include <map>

namespace zabd::sim {

class SessionOrderChecker final : public Checker {
public:
    void on_committed(const Committed& committed, const Model& model) override;
    void on_reply(const Reply& reply, const Model& model) override;

private:
    struct Session {
        Xid done = 0;     // the latest request that was executed or answered
        Xid written = 0;  // the latest write that was executed, and its transaction
        Zxid written_as;
    };
    std::map<SessionId, Session> sessions_;
};

}  // namespace zabd::sim
