// The ephemeral nodes of a tree by their sessions, with running counts, so that no query needs a walk.
#pragma once

#include "base/ids.hpp"
#include "znode/node.hpp"

#include <boost/unordered/unordered_flat_map.hpp>

#include <cstddef>
#include <cstdint>
#include <map>
#include <string_view>
#include <utility>

namespace zabd::znode {

/// The totals of a session's ephemerals, or a delta of them.
struct EphemeralUsage {
    std::int64_t count = 0;
    std::int64_t path_bytes = 0;

    EphemeralUsage& operator+=(const EphemeralUsage& other) {
        count += other.count;
        path_bytes += other.path_bytes;
        return *this;
    }
    friend EphemeralUsage operator-(const EphemeralUsage& usage) { return {-usage.count, -usage.path_bytes}; }
    friend bool operator==(const EphemeralUsage&, const EphemeralUsage&) = default;
};

/// Sums by session. A session whose sum is 0 takes no memory.
class EphemeralUsages {
public:
    void add(SessionId session, const EphemeralUsage& change) {
        const auto entry = sums_.try_emplace(session).first;
        entry->second += change;
        if (entry->second == EphemeralUsage{}) sums_.erase(entry);
    }
    [[nodiscard]] EphemeralUsage of(SessionId session) const {
        const auto found = sums_.find(session);
        return found == sums_.end() ? EphemeralUsage{} : found->second;
    }
    [[nodiscard]] std::size_t sessions() const { return sums_.size(); }

private:
    boost::unordered_flat_map<SessionId, EphemeralUsage> sums_;
};

class Ephemerals {
public:
    using Key = std::pair<SessionId, NodeId>;

    void add(Key key, Slot slot, std::string_view path) {
        slots_.emplace_hint(slots_.end(), key, slot);
        usages_.add(key.first, {1, std::ssize(path)});
    }
    void remove(Key key, std::string_view path) {
        slots_.erase(key);
        usages_.add(key.first, {-1, -std::ssize(path)});
    }

    /// By session, and then in order of creation.
    [[nodiscard]] const std::map<Key, Slot>& slots() const { return slots_; }
    [[nodiscard]] const EphemeralUsages& usages() const { return usages_; }

private:
    std::map<Key, Slot> slots_;
    EphemeralUsages usages_;
};

}  // namespace zabd::znode
