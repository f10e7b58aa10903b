#include "tests/sim/checkers/fence.hpp"

#include <fmt/format.h>

#include <utility>

namespace zabd::sim {

void FenceChecker::on_greeting(const Greeting& greeting, const Model&) {
    if (greeting.asked_for != SessionId::kNone)
        greeted_ = fmt::format("greeted session {:#x}", number(greeting.asked_for));
}

void FenceChecker::on_reply(const Reply& reply, const Model&) {
    if (expects_txn(reply.asked.op)) wrote_.insert(reply.session);
    if (reply.asked.op == wire::OpCode::kPing || serves_) return;
    answered_[reply.session] = fmt::format("answered xid {} of session {:#x}", reply.header.xid, number(reply.session));
}

void FenceChecker::on_batch_end(const BatchEnd& end, const Model&) {
    const bool served = std::exchange(serves_, has_role(end.status));
    const bool began_a_role = std::exchange(roles_, end.status.elections) != end.status.elections;
    auto told = std::exchange(greeted_, {});
    for (const auto& [session, reply] : std::exchange(answered_, {}))
        if (!wrote_.contains(session)) told = reply;
    wrote_.clear();
    if (!told.empty() && !served && !began_a_role && !serves_)
        violated("I-FENCE", fmt::format("server {} has {}, and follows nobody", number(end.server), told));
}

}  // namespace zabd::sim
