// What an operator, the HTTP endpoint and the maintenance threads do to a simulated server.
#include "tests/sim/server.hpp"

#include <fmt/format.h>

namespace zabd::sim {

void Server::command(core::Input command) {
    input([this, command = std::move(command)] { step(command); });
}

void Server::set_memory(const MemoryShortage& shortage) {
    shortage_ = shortage;
    if (up()) command(shortage.left);
}

// --- HTTP ------------------------------------------------------------------------------------------------------------

void Server::add_read_barrier(Zxid acknowledged) {
    input([this, acknowledged] {
        open_batch();
        barriers_.push_back(acknowledged);
        step(core::ReadBarrier{});
    });
}

void Server::observe(const core::ReadBarrierEnded& output) {
    if (output.passed && core().inspect().zxid_applied() < barriers_.at(0))
        violated("I-READ",
                 fmt::format("server {} passed a read barrier without {:#x}", number(id()), barriers_.at(0).value));
    barriers_passed_ += output.passed ? 1 : 0;
    barriers_.pop_front();
}

void Server::look_up(std::string_view path) {
    input([this, path = std::string(path)] {
        const ConnectionId connection{++connection_last_};
        lookups_.emplace(connection, path);
        step(core::Lookup{{connection, "127.0.0.1"}, core::NodeQuery{path}});
    });
}

void Server::look_up(const core::SubtreeQuery& query, Caller caller, Duration wait, OnBatch done) {
    input([this, query, caller, wait, done = std::move(done)] {
        static const std::vector<wire::Id> kSuper{{"super", ""}};
        const ConnectionId connection{++connection_last_};
        const auto applied = core().inspect().zxid_applied();
        const auto position = query.request.after.zxid;
        const bool is_restored_state = hard_state().lineage.restored() && position == hard_state().lineage.first;
        subtree_lookups_.emplace(connection, SubtreeLookup{done, applied < position || is_restored_state});
        const bool is_super = caller == Caller::kSuper || stage_.planted.is(Bug::kFeedIgnoresAcls);
        auto given = query;
        if (auto& after = given.request.after.zxid; stage_.planted.is(Bug::kFeedFromNow))
            after = std::max(after, applied);
        step(core::Lookup{{.connection = connection,
                           .address = caller == Caller::kFriend ? kFriendAddress : "127.0.0.1",
                           .identities = std::span(kSuper).first(is_super ? 1 : 0)},
                          given});
        if (query.waits) after(wait, [this, connection] { command(core::EndLookupWait{connection}); });
    });
}

/// The answer arrives after the batch, at whose end the history has all that it tells of.
void Server::observe_subtree(ConnectionId lookup, const core::SubtreeAnswer& answer) {
    const auto [done, lagged] = subtree_lookups_.extract(lookup).mapped();
    const auto applied = core().inspect().zxid_applied();
    FeedBatch batch{answer.head, answer.entries, id(), std::min(zxid_observed_, applied), applied, {}, lagged};
    after(milliseconds(1), [this, done, batch, ok = answer.error == wire::ErrorCode::kOk]() mutable {
        batch.log_begin = log_begin_max_;
        done(ok ? std::optional(batch) : std::nullopt);
    });
}

/// If the step has applied transactions, it is unknown which of them came before the lookup.
void Server::observe(const core::LookupAnswered& output) {
    if (const auto* subtree = std::get_if<core::SubtreeAnswer>(&*output.answer))
        return observe_subtree(output.connection, *subtree);
    const auto path = lookups_.at(output.connection);
    lookups_.erase(output.connection);
    const auto& answer = std::get<core::NodeAnswer>(*output.answer);
    if (answer.error == core::kTreeWithheld && !status().serving) return;
    if (answer.error == core::kTreeEvicted || oracle_.zxid() != core().inspect().zxid_applied()) return;
    const auto* node = oracle_.model().find(path);
    if ((node == nullptr) != (answer.error == wire::ErrorCode::kNoNode) ||
        (node != nullptr && answer.node.readable && answer.node.stat != oracle_.model().stat_of(*node)))
        violated("I-MODEL", fmt::format("server {} answers a lookup of {} wrongly", number(id()), path));
}

// --- hot restart -----------------------------------------------------------------------------------------------------

void Server::hot_restart() {
    constexpr Duration kPatience = milliseconds(500);
    if (handing_over_) return;
    stage_.trace.event("server {} begins a hot restart", number(id()));
    handing_over_ = true;
    note_trouble(kPatience);
    command(core::HotRestarting{true});
    after(kPatience, [this] {
        handing_over_ = false;
        command(core::HotRestarting{false});
        read_held_bytes();
    });
}

/// The new process takes no time to load the data.
void Server::hand_over_if_drained() {
    if (!drained() || !status().serving || sequencer_.disk_full()) return;
    if (auto written = finish_storage(); !written) return die(written.error());
    if (!up()) return;
    // Only then does the new process begin with the same state, without being told what is committed.
    const bool same_state = store_.twin().stored().summary.zxid == core().inspect().zxid_applied();
    if (same_state) inherited_.emplace_back(core().inspect().hot_restart_state());
    for (auto& [connection, state] : std::exchange(connections_, {})) {
        if (auto image = core().inspect().image_of(connection); image && same_state) {
            inherited_.emplace_back(core::ClientInherited{connection, std::move(*image)});
            connections_.emplace(connection,
                                 Connection{.splitter = std::move(state.splitter), .held = std::move(state.held)});
        } else {
            oracle_.closed(connection);
            network_.close(*this, connection);
        }
    }
    stage_.trace.event("server {} hands over {} clients", number(id()), connections_.size());
    stage_.faults.add(Fault::kHotRestart);
    end_process(false);
    if (start() == Start::kServing) return read_held_bytes();
    drop_clients(false);
    on_death(false);
}

}  // namespace zabd::sim
