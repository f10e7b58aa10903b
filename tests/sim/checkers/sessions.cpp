#include "tests/sim/checkers/sessions.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace zabd::sim {

using wire::OpCode;

namespace {

/// A learner's answers to pings tell of its sessions; they are on their way for a while.
constexpr Duration kOnItsWay = milliseconds(300);

bool leads(const core::Status& status) {
    return has_role(status) &&
           (status.state == core::ServerState::kLeading || status.state == core::ServerState::kStandalone);
}

}  // namespace

void SessionsChecker::on_request(ServerId server, ConnectionId, SessionId id, const Asked&) {
    if (const auto leader = leaders_.find(server); leader != leaders_.end() && leader->second.expired.contains(id))
        return;
    const auto session = sessions_.find(id);
    if (session != sessions_.end() && session->second.closing == Zxid{}) session->second.heard[server] = queue_.now();
}

void SessionsChecker::on_expired(ServerId server, SessionId id) {
    judge_expiry(server, id, sessions_[id]);
    if (const auto leader = leaders_.find(server); leader != leaders_.end()) leader->second.expired.insert(id);
}

void SessionsChecker::on_proposed(const History::Record& record) {
    const auto& header = record.header;
    if (header.type != OpCode::kCloseSession) return;
    auto& session = sessions_[header.session];
    if (session.closing != Zxid{} && session.closing.epoch() == header.zxid.epoch())
        violated("I-SESS", fmt::format("session {:#x} is closed twice", number(header.session)));
    session.closing = header.zxid;
    if (header.xid == 0) judge_expiry(record.proposer, header.session, session);
}

/// Less than a timeout after an election, no server may have heard the session within that timeout.
void SessionsChecker::count_contact(Session& session, Time heard) const {
    for (const auto& [server, leader] : leaders_) {
        auto& from = session.timeout_owed_from[server];
        from = std::max(from, std::min(heard, leader.since));
    }
}

void SessionsChecker::judge_expiry(ServerId leader, SessionId id, const Session& session) const {
    const auto judge = [&](Time heard, Duration slack) {
        const auto silent = queue_.now() - heard;
        if (silent + slack >= session.timeout) return;
        violated("I-SESS", fmt::format("session {:#x} expires after {} ms of silence, its timeout is {} ms", number(id),
                                       silent.count() / 1000, session.timeout.count() / 1000));
    };
    if (const auto owed = session.timeout_owed_from.find(leader); owed != session.timeout_owed_from.end())
        judge(owed->second, milliseconds(1));
    if (const auto here = session.heard.find(leader); here != session.heard.end()) judge(here->second, milliseconds(1));
    if (!settled_) return;
    for (const auto& [server, heard] : session.heard)
        if (heard > *settled_) judge(heard, tick_ + kOnItsWay);
}

void SessionsChecker::on_committed(const Committed& committed, const Model& model) {
    const auto& header = committed.record.header;
    const auto id = header.session;
    if (header.type == OpCode::kCreateSession && header.xid == 0 && committed.first) {
        auto& session = sessions_[id];
        session.heard[committed.record.proposer] = queue_.now();
        count_contact(session, queue_.now());
        session.timeout = milliseconds(model.sessions().at(id));
    }
    if (header.type == OpCode::kCloseSession) {
        closed_now_.insert(id);
        if (!model.ephemerals_of(id).empty())
            violated("I-SESS", fmt::format("session {:#x} is closed and owns ephemerals", number(id)));
    }
}

bool SessionsChecker::serves(ServerId server, SessionId session) const {
    return std::ranges::any_of(
        served_, [&](const auto& one) { return one.second.server == server && one.second.session == session; });
}

void SessionsChecker::on_greeting(const Greeting& greeting, const Model& model) {
    const auto id = greeting.reply.session;
    if (id == SessionId::kNone) {
        const auto asked_for = sessions_.find(greeting.asked_for);
        const bool open = model.sessions().contains(greeting.asked_for) && !greeting.over &&
                          asked_for != sessions_.end() && asked_for->second.closing == Zxid{};
        if (open && greeting.right_password && !greeting.superseded)
            violated("I-SESS",
                     fmt::format("session {:#x} is open, but its owner is refused", number(greeting.asked_for)));
        return;
    }
    if (greeting.asked_for != SessionId::kNone && !greeting.right_password)
        violated("I-SESS", fmt::format("session {:#x} is given to somebody without its password", number(id)));
    if (!model.sessions().contains(id))
        violated("I-SESS", fmt::format("session {:#x} is over, but somebody is let in", number(id)));
    if (serves(greeting.server, id))
        violated("I-SESS", fmt::format("session {:#x} has moved, but its old connection goes on", number(id)));
    auto& session = sessions_[id];
    session.heard[greeting.server] = queue_.now();
    count_contact(session, queue_.now());
    session.timeout = milliseconds(greeting.reply.timeout_ms);
    served_[greeting.connection] = {greeting.server, id};
}

void SessionsChecker::on_reply(const Reply& reply, const Model& model) {
    if (const auto found = sessions_.find(reply.session); found != sessions_.end()) {
        auto& session = found->second;
        if (session.heard.contains(reply.server)) count_contact(session, session.heard.at(reply.server));
    }
    if (model.sessions().contains(reply.session) || reply.asked.op == OpCode::kCloseSession) return;
    violated("I-SESS", fmt::format("session {:#x} is over, but is answered", number(reply.session)));
}

void SessionsChecker::on_closed(ConnectionId connection) { served_.erase(connection); }

void SessionsChecker::on_batch_end(const BatchEnd& end, const Model& model) {
    // A state that came from elsewhere may lack sessions: they are asked about once the server serves again.
    for (const auto id : std::exchange(closed_now_, {}))
        if (has_role(end.status) && serves(end.server, id))
            violated("I-SESS", fmt::format("session {:#x} is over, but its connection is not", number(id)));
    if (end.status.sessions != model.sessions().size())
        violated("I-SESS", fmt::format("{} sessions are open, not {}", end.status.sessions, model.sessions().size()));
    if (!leads(end.status)) {
        leaders_.erase(end.server);
    } else if (leaders_.try_emplace(end.server, Leader{queue_.now()}).second) {
        for (auto& [id, session] : sessions_) {
            // What was not committed never will be.
            if (session.closing.epoch() < end.status.epoch || end.status.state == core::ServerState::kStandalone)
                session.closing = Zxid{};
            auto& from = session.timeout_owed_from[end.server];
            for (const auto& [server, heard] : session.heard) from = std::max(from, heard);
        }
    }
}

void SessionsChecker::on_down(ServerId server) {
    closed_now_.clear();
    leaders_.erase(server);
}

}  // namespace zabd::sim
