// A world in which an operator issues and revokes tokens, while their holders read, and keep an ephemeral node. A holder
// gets its token the moment it is issued, and tries it at any member. It never gives up: it resumes its session wherever
// it can, also after a refusal. Members crash, restart and are cut off.
//
// I-ISSUED   No member refuses a token that has been issued, unless its revocation has been asked for.
// I-REVOKED  No request of a holder succeeds in a state that has the revocation.
// I-END      The node of a revoked holder goes in the end.
// Errors     run() throws Violation.
#pragma once

#include "tests/sim/called_ensemble.hpp"
#include "znode/credential.hpp"

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>

namespace zabd::sim::credentials {

class World final : public CalledEnsemble {
public:
    World(std::uint64_t seed, Planted planted, bool trace);

    void run();

private:
    struct Holder {
        std::string token;
        znode::Credential record;
        bool is_issued = false;
        std::optional<Zxid> revoked_at{};  // or later, if the first answer was lost
        Zxid served_at{};                  // of the latest request that succeeded
        SessionId session = SessionId::kNone;
        wire::Password password{};
        bool is_connected = false;
    };
    struct Caller {
        Holder* holder = nullptr;  // none: the operator
        bool greeted = false;
        std::optional<Xid> count_xid{};   // asks for the number of top nodes
        std::map<Xid, Holder*> issues{};  // this and the next: what the operator has asked for
        std::map<Xid, Holder*> revocations{};
    };

    void on_frame(ConnectionId connection, std::string_view frame) override;
    void on_closed(ConnectionId connection) override;
    void on_round() override;

    void greet(ConnectionId connection, Caller& caller, std::string_view frame);
    void hear_as_holder(Holder& holder, const wire::ReplyHeader& header);
    void hear_as_operator(Caller& caller, const wire::ReplyHeader& header);
    void ask_as_holder(ConnectionId connection, const Holder& holder);
    void ask_as_operator(ConnectionId connection, Caller& caller);
    void connect_anywhere(Holder* holder);
    void add_holder();

    std::deque<Holder> holders_;
    std::map<ConnectionId, Caller> callers_;
    std::optional<std::int32_t> top_nodes_;
    bool revokes_all_ = false;
};

}  // namespace zabd::sim::credentials
