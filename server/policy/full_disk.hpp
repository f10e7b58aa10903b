// Which parts of a running server's storage wait for disk space. The disk counts as full while any of them does.
//
// Effects   none.
#pragma once

#include <array>
#include <cstddef>
#include <optional>
#include <utility>

namespace zabd::server {

class FullDisk {
public:
    enum class Part : std::size_t { kLogOrCheckpoint, kHardState, kInstall };

    /// True: the part has just begun to wait.
    bool set(Part part, bool waits) { return !std::exchange(waits_[static_cast<std::size_t>(part)], waits) && waits; }
    [[nodiscard]] bool full() const { return waits_ != Waits{}; }
    /// full(), if it has changed since the last call: the value for core::DiskFull.
    [[nodiscard]] std::optional<bool> take_change() {
        return std::exchange(full_reported_, full()) == full() ? std::nullopt : std::optional(full());
    }

private:
    using Waits = std::array<bool, 3>;  // by Part
    Waits waits_{};
    bool full_reported_ = false;
};

}  // namespace zabd::server
