// I-LIN: writes, and reads after a sync, are linearizable. The zxids of transactions give their order, so a direct
// check is exact: a request that was sent after another one was answered must not come before it in that order.
#pragma once

#include "tests/sim/checkers/checker.hpp"

#include <deque>
#include <map>

namespace zabd::sim {

class LinearChecker final : public Checker {
public:
    void on_client_sent(ClientId client, const Sent& sent) override;
    void on_client_reply(ClientId client, const Sent& sent, const wire::ReplyHeader& header,
                         std::string_view body) override;
    void on_client_disconnected(ClientId client) override { asked_[client].clear(); }

private:
    struct Asked {
        Xid xid = 0;
        Zxid answered{};  // the highest zxid in a reply to a write, of any client, when this was sent
        Zxid seen{};      // the same for reads too
    };
    std::map<ClientId, std::deque<Asked>> asked_;
    Zxid answered_;
    Zxid seen_;
};

}  // namespace zabd::sim
