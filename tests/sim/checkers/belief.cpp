#include "tests/sim/checkers/belief.hpp"

#include <fmt/format.h>

namespace zabd::sim {

std::optional<Duration> time_of_trust(const Stage& stage, Duration timeout) {
    if (timeout < seconds(4) || stage.faults.of(Fault::kMonotonicStall) != 0) return std::nullopt;
    return timeout * 2 / 3;
}

void BeliefChecker::on_greeting(const Greeting& greeting, const Model&) {
    if (greeting.reply.session == SessionId::kNone) return;
    const Duration timeout = milliseconds(greeting.reply.timeout_ms);
    connections_[greeting.connection] = {.server = greeting.server, .timeout = timeout, .arrivals = {}};
}

void BeliefChecker::on_request(ServerId, ConnectionId connection, SessionId, const Asked& asked) {
    const auto found = connections_.find(connection);
    if (found != connections_.end()) found->second.arrivals.emplace(asked.xid, stage_.queue.now());
}

void BeliefChecker::on_reply(const Reply& reply, const Model&) {
    auto& [server, timeout, arrivals] = connections_.at(reply.connection);
    const auto arrival = arrivals.extract(arrivals.lower_bound(reply.asked.xid)).mapped();
    auto& session = sessions_[reply.session];
    if (arrival <= session.answered) return;
    session.timeout = timeout;
    session.answered = arrival;
    session.answered_by = server;
    judge(reply.session, session);
}

void BeliefChecker::on_committed(const Committed& committed, const Model&) {
    const auto& header = committed.record.header;
    if (!committed.first || header.type != wire::OpCode::kCloseSession || committed.record.request) return;
    auto& session = sessions_[header.session];
    session.expired = stage_.queue.now();
    judge(header.session, session);
}

void BeliefChecker::judge(SessionId id, const Session& session) const {
    const auto trust = time_of_trust(stage_, session.timeout);
    if (!trust || !session.answered || !session.expired || *session.expired >= *session.answered + *trust) return;
    violated("I-BELIEF",
             fmt::format("session {:#x} of {} ms expires {} ms after a request that server {} answers", number(id),
                         session.timeout.count() / 1000, (*session.expired - *session.answered).count() / 1000,
                         number(session.answered_by)));
}

void BeliefChecker::on_batch_end(const BatchEnd& end, const Model&) {
    if (end.status.serving) {
        unserved_since_.erase(end.server);
        return;
    }
    const auto unserved =
        stage_.queue.now() - unserved_since_.try_emplace(end.server, stage_.queue.now()).first->second;
    for (const auto& [id, connection] : connections_) {
        if (connection.server != end.server || !time_of_trust(stage_, connection.timeout)) continue;
        if (unserved > connection.timeout / 2 + milliseconds(200))
            violated("I-BELIEF",
                     fmt::format("server {} has not served for {} ms, and keeps a client with a timeout of {} ms",
                                 number(end.server), unserved.count() / 1000, connection.timeout.count() / 1000));
    }
}

void BeliefChecker::on_down(ServerId server) { unserved_since_.erase(server); }

}  // namespace zabd::sim
