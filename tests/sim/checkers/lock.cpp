#include "tests/sim/checkers/lock.hpp"

#include "tests/sim/checkers/belief.hpp"
#include "tests/sim/locker.hpp"

#include <fmt/format.h>

namespace zabd::sim {

using wire::OpCode;

void LockChecker::on_greeting(const Greeting& greeting, const Model&) {
    timeouts_[greeting.reply.session] = milliseconds(greeting.reply.timeout_ms);
}

void LockChecker::on_committed(const Committed& committed, const Model& model) {
    const auto& header = committed.record.header;
    const auto lock = model.nodes().find(Locker::kPath);
    if (header.type != OpCode::kSetData || lock == model.nodes().end() || lock->second.stat.mzxid != header.zxid)
        return;
    if (lock->second.owner != header.session)
        violated("I-LOCK", fmt::format("session {:#x} writes as {:#x}, while {:#x} holds the lock",
                                       number(header.session), header.zxid.value, number(lock->second.owner)));
}

void LockChecker::on_client_connected(ClientId client, SessionId session) { clients_[client].session = session; }

void LockChecker::on_client_sent(ClientId client, const Sent& sent) {
    auto& contender = clients_.at(client);
    contender.sent[sent.xid] = stage_.queue.now();
    if (sent.op == OpCode::kCloseSession) contender.closes = true;
    if (sent.op == OpCode::kDelete && sent.path == Locker::kPath) contender.owns = false;
}

void LockChecker::on_client_reply(ClientId client, const Sent& sent, const wire::ReplyHeader& header,
                                  std::string_view body) {
    auto& contender = clients_.at(client);
    if (const auto asked = contender.sent.extract(sent.xid)) contender.answered = asked.mapped();
    if (sent.path == Locker::kPath) contender.owns = Locker::shows_own(contender.session, sent.op, header.error, body);
    if (!holds(contender)) return;
    for (const auto& [id, other] : clients_)
        if (id != client && holds(other))
            violated("I-LOCK", fmt::format("clients {} and {} both hold the lock", client, id));
}

bool LockChecker::holds(const Contender& contender) const {
    if (!contender.owns || contender.closes) return false;
    const auto trust = time_of_trust(stage_, timeouts_.at(contender.session));
    return trust && stage_.queue.now() < contender.answered + *trust;
}

}  // namespace zabd::sim
