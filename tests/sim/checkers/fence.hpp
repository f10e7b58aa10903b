// I-FENCE: a server that has no part in an established epoch answers no client. Exceptions are pings, which keep only
// the connection alive, and writes that turn out to have been committed, with the reads around them.
#pragma once

#include "tests/sim/checkers/checker.hpp"

#include <cstdint>
#include <map>
#include <set>
#include <string>

namespace zabd::sim {

class FenceChecker final : public Checker {
public:
    void on_greeting(const Greeting& greeting, const Model& model) override;
    void on_reply(const Reply& reply, const Model& model) override;
    void on_batch_end(const BatchEnd& end, const Model& model) override;
    void on_down(ServerId) override {
        serves_ = false;
        roles_ = 0;
        answered_.clear();
        greeted_.clear();
    }

private:
    bool serves_ = false;                        // at the end of the last batch
    std::uint64_t roles_ = 0;                    // that it had begun by then
    std::set<SessionId> wrote_;                  // got a reply to a write in this batch
    std::map<SessionId, std::string> answered_;  // other replies in this batch
    std::string greeted_;                        // in this batch; empty: nobody
};

}  // namespace zabd::sim
