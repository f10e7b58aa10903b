#include "admin/locks/wait_rings.hpp"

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

    /// A search in depth, without recursion. A ring is taken off the way as soon as it closes.
    std::vector<WaitRing> rings() {
        std::vector<WaitRing> found;
        std::vector<std::size_t> way;
        for (std::size_t start = 0; start < vertices_.size(); ++start) {
            if (vertices_[start].state == State::kNew) enter(start, way);
            while (!way.empty()) {
                auto& last = vertices_[way.back()];
                if (last.followed == last.edges.size()) {
                    leave(way);
                    continue;
                }
                const auto next = last.edges[last.followed++];
                if (vertices_[next].state == State::kNew) {
                    enter(next, way);
                } else if (vertices_[next].state == State::kOnTheWay) {
                    found.push_back(take_ring(next, way));
                }
            }
        }
        return found;
    }

private:
    enum class State : std::uint8_t { kNew, kOnTheWay, kDone };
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

    void enter(std::size_t vertex, std::vector<std::size_t>& way) {
        vertices_[vertex].state = State::kOnTheWay;
        way.push_back(vertex);
    }

    std::size_t leave(std::vector<std::size_t>& way) {
        const auto vertex = way.back();
        way.pop_back();
        vertices_[vertex].state = State::kDone;
        return vertex;
    }

    WaitRing take_ring(std::size_t first, std::vector<std::size_t>& way) {
        WaitRing ring;
        for (auto after = first; vertices_[first].state == State::kOnTheWay;) {
            const auto vertex = leave(way);
            if (vertex >= locks_.size()) ring.push_back({vertices_[vertex].session, locks_[after].path});
            after = vertex;
        }
        std::ranges::reverse(ring);
        return ring;
    }

    const std::vector<LockView>& locks_;
    std::vector<Vertex> vertices_;
    std::map<SessionId, std::size_t> sessions_;  // their vertices
};

}  // namespace

std::vector<WaitRing> wait_rings(const std::vector<LockView>& locks) { return WaitGraph(locks).rings(); }

}  // namespace zabd::admin
