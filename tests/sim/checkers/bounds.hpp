// I-BOUND: the number of requests that a core has not answered, and the bytes of those that wait, stay within its
// options. When the core asks to pause a client, that happens.
#pragma once

#include "tests/sim/checkers/checker.hpp"

#include <map>

namespace zabd::sim {

class BoundsChecker final : public Checker {
public:
    explicit BoundsChecker(const core::Options& options) : options_(options) {}

    void on_request(ServerId server, ConnectionId connection, SessionId session, const Asked& asked) override;
    void on_reply(const Reply& reply, const Model& model) override;
    void on_closed(ConnectionId connection) override { waiting_.erase(connection); }
    void on_batch_end(const BatchEnd& end, const Model& model) override;

private:
    struct Waiting {
        std::size_t bytes = 0;  // of reads
        std::size_t bytes_at_batch_end = 0;
    };
    const core::Options options_;
    std::map<ConnectionId, Waiting> waiting_;
    std::size_t frames_in_batch_max_ = 0;
};

}  // namespace zabd::sim
