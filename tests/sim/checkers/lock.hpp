// I-LOCK: no two clients take themselves for the holder of the lock (locker.hpp) at one time, and what a holder writes
// is executed while it holds the lock, or not at all.
//
// A holder is a client that was told that the lock is its own, has not asked to give it up, is connected, and still
// trusts its last answer (belief.hpp).
#pragma once

#include "tests/sim/checkers/checker.hpp"

#include <map>

namespace zabd::sim {

class LockChecker final : public Checker {
public:
    explicit LockChecker(const Stage& stage) : stage_(stage) {}

    void on_greeting(const Greeting& greeting, const Model&) override;
    void on_committed(const Committed& committed, const Model& model) override;
    void on_client_connected(ClientId client, SessionId session) override;
    void on_client_sent(ClientId client, const Sent& sent) override;
    void on_client_reply(ClientId client, const Sent& sent, const wire::ReplyHeader& header,
                         std::string_view body) override;
    void on_client_disconnected(ClientId client) override { clients_.erase(client); }

private:
    struct Contender {
        SessionId session = SessionId::kNone;
        std::map<Xid, Time> sent;  // requests that are not answered yet
        Time answered{0};          // when it sent the latest one that was
        bool owns = false;
        bool closes = false;  // its session
    };
    [[nodiscard]] bool holds(const Contender& contender) const;

    const Stage& stage_;
    std::map<ClientId, Contender> clients_;  // that are connected
    std::map<SessionId, Duration> timeouts_;
};

}  // namespace zabd::sim
