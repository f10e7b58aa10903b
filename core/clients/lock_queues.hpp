// Answers wire/place_request.hpp, and tells which waits a transaction ends. Not replicated: each server keeps the queues
// in which its own clients wait.
//
// Rules     A wait is a lock watch of the contender's path, so the limits and metrics of watches cover it, and it ends
//           with its connection. A queue is built when a client first asks, and kept until it has no contender.
//           A wait is judged only at the end of a transaction. On any doubt its client is told to ask again: when the
//           queue is dropped, its ACL changes, or the contender loses its twin or needs another.
// Bounds    The queues may take as much memory as the caller allows, and one is built from kChildrenMax nodes at most.
//           Beyond that, or if the numbers do not tell the order, the client gets the plain listing.
// Invariant A path with a lock watch is in a queue that is kept, and is not granted there, between two transactions.
#pragma once

#include "core/clients/lock_event.hpp"
#include "core/clients/read_context.hpp"
#include "core/context.hpp"
#include "wire/contender_queue.hpp"
#include "wire/jute.hpp"
#include "wire/opcodes.hpp"
#include "wire/place_request.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::core {

[[nodiscard]] inline bool asks_for_place(wire::OpCode op, std::string_view body) {
    return op == wire::OpCode::kGetChildren2 && body.ends_with(wire::kPlaceMark);
}

class LockQueues {
public:
    static constexpr std::size_t kChildrenMax = 100'000;

    /// The references outlive this.
    LockQueues(const CoreContext& core, const ClientWatches& watches) : core_(core), watches_(watches) {}

    /// nullopt: nothing is written, and the request is to be answered as a listing.
    [[nodiscard]] std::optional<wire::ErrorCode> answer(const ReadContext& context, std::string_view body,
                                                        wire::Encoder& out);

    /// Follows StateMachine::changes().
    void applied(const Applied& applied) {
        if (!queues_.empty()) follow(applied);
    }
    /// The tree has changed without events.
    void drop_all();
    /// No wait begins or lasts during a hot restart. So none is handed over, and the new process may be of any release.
    void set_hot_restarting(bool now);

    [[nodiscard]] bool has_events() const { return !events_.empty(); }
    /// Call it only between two transactions.
    [[nodiscard]] std::vector<LockEvent> take_events();

    /// O(n): the queues agree with the tree, and no wait is forgotten.
    void check_invariants(const znode::Watches& table, const ClientMap& clients) const;

private:
    using Queues = std::map<std::string, wire::ContenderQueue, std::less<>>;

    [[nodiscard]] std::optional<wire::ContenderQueue> build(const znode::Node& parent) const;
    void follow(const Applied& applied);
    void follow(const znode::Trigger& trigger);
    /// kLockGranted becomes the event that the contender's place calls for. nullopt: it waits on.
    [[nodiscard]] std::optional<wire::EventType> judge(const LockEvent& event) const;
    void wake_all(const Queues::value_type& queue);
    void drop(Queues::iterator queue);

    CoreContext core_;
    const ClientWatches& watches_;
    Queues queues_;  // by path
    std::size_t bytes_ = 0;
    std::vector<LockEvent> events_;  // kLockGranted is not judged yet
    bool hot_restarting_ = false;
};

}  // namespace zabd::core
