// Decides whether a client's next request may be executed now, and keeps the clients that wait until it may.
//
// Turn      if the step has no work left, the client waits for its turn (turns.hpp).
// Room      a client is sent nothing more while Options::send_room_bytes wait for its socket. So its requests are
//           executed as fast as it reads, and it is never sent more than memory can hold.
// Promises  a read behind a write must be answered right after that write, before a later one is applied, whether there
//           is room then or not. So the answers to such reads may come to Options::large_answer_bytes at most, by
//           estimate. Further requests wait until those are answered.
// Buffers   while the shell says that much waits for all clients together, each has little room, and answers above
//           Options::large_answer_bytes wait. Small requests go on.
// Rate      see tenants.hpp.
#pragma once

#include "core/clients/client_state.hpp"
#include "core/clients/tenants.hpp"
#include "core/clients/turns.hpp"
#include "core/context.hpp"
#include "core/ensemble/member.hpp"
#include "core/inputs.hpp"

#include <cstddef>
#include <cstdint>
#include <set>
#include <string_view>

namespace zabd::core {

class Pacing {
public:
    /// The references outlive this.
    Pacing(const CoreContext& core, const Member& member, Tenants& tenants, Clients& clients)
        : core_(core), member_(member), tenants_(tenants), clients_(clients) {}

    enum class Verdict : std::uint8_t {
        kNow,       // the caller must execute it
        kLater,     // the client gets another turn when it may, or when one of its requests is answered
        kNoWrites,  // until Member::takes_writes()
    };
    /// For the next frame of a client that can be answered, and has been sent all its events.
    [[nodiscard]] Verdict judge(Client& client, std::string_view frame, Outputs& out);
    /// False: the client gets a turn when there is.
    [[nodiscard]] bool has_room(Client& client, Outputs& out) const;
    /// For the read that judge() has just let pass: what its answer will take if it has to wait for the client's writes
    /// in flight.
    [[nodiscard]] std::size_t promised_bytes(const Client& client, const Request& read) const;

    /// The client may have something to do. No effect if it waits for its turn already.
    void add_turn(Client& client);
    [[nodiscard]] bool has_turns() const { return !turns_.empty(); }
    /// Calls serve(Client&) for the next client, unless that has gone. It returns whether the client wants more.
    void give_turn(auto&& serve) {
        const auto turn = turns_.next();
        const auto found = clients_.find(turn.connection);
        if (found == clients_.end()) return;
        auto& client = found->second;
        const auto before = core_.work.done();
        const bool more = serve(client);
        core_.work.add(Work::kRequest);  // only now, so that each turn has work left for its first piece
        client.in_turns = false;
        client.turn_finish = turns_.served(turn, core_.work.done() - before);
        if (more) add_turn(client);
    }

    void on(const SentToClient& sent);
    void on(const SendBuffersFull& buffers);
    void on(const HandingOver& handing);
    /// Gives turns to clients whose rates allow it again.
    void time_passed();
    void forget(ConnectionId connection) { waiting_for_buffers_.erase(connection); }

private:
    [[nodiscard]] std::uint64_t cost_of_next(const Client& client) const;
    void add_turn(ConnectionId connection);

    CoreContext core_;
    const Member& member_;
    Tenants& tenants_;
    Clients& clients_;
    Turns turns_;
    std::size_t answer_bytes_judged_ = 0;
    bool buffers_full_ = false;
    bool handing_over_ = false;
    std::set<ConnectionId> waiting_for_buffers_;
};

}  // namespace zabd::core
