// A state machine and a proposer without zab: a proposal is committed when the test says so.
#pragma once

#include "core/proposer.hpp"
#include "core/state_machine.hpp"
#include "tests/unit/core/server.hpp"

#include <deque>
#include <string>

namespace zabd::core::test {

struct LoneState {
    static constexpr SessionId kSession{7};

    void propose(const Proposer::Operation& operation) {
        const Zxid zxid{proposer.zxid_prepared().value + 1};
        const auto txn = proposer.prepare({.session = kSession}, operation, {.zxid = zxid}, out);
        proposed.push_back({zxid, Bytes::copy_of(txn)});
    }
    void propose_create(const std::string& path, wire::CreateMode mode = {}) {
        const auto body = wire::encoded(Server::create_request(path, mode));
        propose(Proposer::Write{wire::OpCode::kCreate, body});
    }
    /// One transaction, or one slice.
    Applied apply() {
        const auto applied = machine.apply(proposed.front(), {}, out);
        if (!applied.complete) return applied;
        proposer.applied(applied.header);
        proposed.pop_front();
        return applied;
    }
    void apply_all() {
        while (!proposed.empty()) apply();
    }
    /// Opens kSession with more ephemerals than fit into a slice.
    void open_with_ephemerals() {
        options.work_per_step = 1;
        propose(Proposer::CreateSession{Millis(4000)});
        for (const auto* path : {"/a", "/b", "/c"}) propose_create(path, wire::CreateMode::kEphemeral);
        apply_all();
    }

    Options options;
    Work work;
    session::Tracker sessions{options.zab.self, options.zab.tick};
    StateMachine machine{options, work, sessions, {}, true};
    StateMemoryBudget memory_budget{options.zab.self, options.state_bytes_max};
    Proposer proposer{options, work, machine, sessions, memory_budget};
    std::deque<Committed> proposed;
    Outputs out;
};

}  // namespace zabd::core::test
