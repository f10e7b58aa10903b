// The last changes of this server's role. They do not survive a restart.
//
// Threads   Thread-safe.
#pragma once

#include "base/time.hpp"
#include "core/outputs.hpp"

#include <cstddef>
#include <deque>
#include <mutex>
#include <string>
#include <vector>

namespace zabd::admin {

struct RoleChange {
    WallTime at{};
    core::ServerRole role;
    std::string detail;  // as in the log: "leading epoch=3"
};

class RoleChanges {
public:
    static constexpr std::size_t kKeptMax = 100;

    /// Ignores events of other kinds.
    void on_event(const core::Event& event, WallTime time);
    [[nodiscard]] std::vector<RoleChange> newest_first() const;

private:
    mutable std::mutex mutex_;
    std::deque<RoleChange> changes_;  // oldest first
};

}  // namespace zabd::admin
