// I-FENCE: a server that has no part in an established epoch answers no client. Exceptions are pings, which keep only
// the connection alive, and writes that turn out to have been committed.
#pragma once

#include "tests/sim/checkers/checker.hpp"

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
        told_.clear();
    }

private:
    bool serves_ = false;        // at the end of the last batch
    std::set<SessionId> wrote_;  // got a reply to a write in this batch
    std::string told_;           // what was answered in this batch; empty: nothing
};

}  // namespace zabd::sim
