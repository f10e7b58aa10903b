#include "admin/locks/wait_cycles.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>

namespace zabd::admin {
namespace {

/// Locks point to their holders, and sessions to the locks that they wait for. The first vertices are the locks.
class WaitGraph {
public:
    explicit WaitGraph(const std::vector<LockView>& locks) : locks_(locks), vertices_(locks.size()) {
        for (std::size_t lock = 0; lock < locks.size(); ++lock) add(lock);
    }

    /// An iterative depth-first search. A cycle is popped off the stack as soon as it closes.
    std::vector<WaitCycle> cycles() {
        std::vector<WaitCycle> found;
        std::vector<std::size_t> stack;
        for (std::size_t start = 0; start < vertices_.size(); ++start) {
            if (vertices_[start].state == State::kNew) enter(start, stack);
            while (!stack.empty()) {
                auto& last = vertices_[stack.back()];
                if (last.followed == last.edges.size()) {
                    leave(stack);
                    continue;
                }
                const auto next = last.edges[last.followed++];
                if (vertices_[next].state == State::kNew) {
                    enter(next, stack);
                } else if (vertices_[next].state == State::kOnStack) {
                    found.push_back(pop_cycle(next, stack));
                }
            }
        }
        return found;
    }

private:
    enum class State : std::uint8_t { kNew, kOnStack, kDone };
    struct Vertex {
        SessionId session = SessionId::kNone;  // kNone: a lock
        std::vector<std::size_t> edges{};
        std::size_t followed = 0;
        State state = State::kNew;
    };

    void add(std::size_t lock) {
        const auto& view = locks_[lock];
        const bool excludes = view.kind == LockKind::kLock || view.kind == LockKind::kReadWriteLock ||
                              (view.kind == LockKind::kSemaphore && view.holders.size() == 1);
        if (!excludes || view.waiting.empty()) return;
        std::set<SessionId> seen{SessionId::kNone};
        for (const auto& holder : view.holders) {
            if (!seen.insert(holder.node.session).second) continue;
            const auto vertex = vertex_of(holder.node.session);
            vertices_[lock].edges.push_back(vertex);
        }
        for (const auto& waiter : view.waiting)
            if (seen.insert(waiter.node.session).second)
                vertices_[vertex_of(waiter.node.session)].edges.push_back(lock);
    }

    std::size_t vertex_of(SessionId session) {
        const auto [found, added] = sessions_.try_emplace(session, vertices_.size());
        if (added) vertices_.push_back({session});
        return found->second;
    }

    void enter(std::size_t vertex, std::vector<std::size_t>& stack) {
        vertices_[vertex].state = State::kOnStack;
        stack.push_back(vertex);
    }

    std::size_t leave(std::vector<std::size_t>& stack) {
        const auto vertex = stack.back();
        stack.pop_back();
        vertices_[vertex].state = State::kDone;
        return vertex;
    }

    WaitCycle pop_cycle(std::size_t first, std::vector<std::size_t>& stack) {
        WaitCycle cycle;
        for (auto after = first; vertices_[first].state == State::kOnStack;) {
            const auto vertex = leave(stack);
            if (vertex >= locks_.size()) cycle.push_back({vertices_[vertex].session, locks_[after].path});
            after = vertex;
        }
        std::ranges::reverse(cycle);
        return cycle;
    }

    const std::vector<LockView>& locks_;
    std::vector<Vertex> vertices_;
    std::map<SessionId, std::size_t> sessions_;  // their vertices
};

}  // namespace

std::vector<WaitCycle> find_wait_cycles(const std::vector<LockView>& locks) { return WaitGraph(locks).cycles(); }

}  // namespace zabd::admin
