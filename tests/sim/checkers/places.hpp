// I-PLACE: a server grants a contender (contender.hpp) exactly when no earlier node of the model blocks it, so there is
// never a second holder. It tells a waiter at the transaction that unblocks or deletes it, so none is forgotten. No wait
// outlives its process, or a state that a snapshot has replaced.
#pragma once

#include "tests/sim/checkers/checker.hpp"

#include <map>
#include <optional>
#include <string>

namespace zabd::sim {

class PlacesChecker final : public Checker {
public:
    /// Whether the reply is none of ZooKeeper's protocol.
    [[nodiscard]] static bool is_place(const Reply& reply);

    void on_committed(const Committed& committed, const Model& model) override;
    void on_event(ConnectionId connection, Zxid zxid, const wire::WatcherEvent& event, const Asked*,
                  const Model&) override;
    void on_reply(const Reply& reply, const Model& model) override;
    void on_awaits_sent(ConnectionId connection, bool awaits) override {
        connections_[connection].awaits_sent = awaits;
    }
    void on_closed(ConnectionId connection) override { connections_.erase(connection); }
    void on_batch_end(const BatchEnd& end, const Model&) override;
    void on_recovery(const Recovery&, const Model&) override;
    void on_replaced(ServerId, Zxid zxid) override;

private:
    struct Due {
        Zxid zxid;
        bool granted = false;
    };
    struct Connection {
        std::map<std::string, std::optional<Due>, std::less<>> waits;  // by the contender's name
        bool awaits_sent = false;
    };

    std::map<ConnectionId, Connection> connections_;
};

}  // namespace zabd::sim
