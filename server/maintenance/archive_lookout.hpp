// Reads a starting server's archives for its core (zab/evidence.hpp): the directory, and the bucket.
//
// Threads   Each archive is read on a detached thread, because it may hang. All calls are for one other thread.
// Errors    none. An archive that cannot be read is tried again, until this object ends.
#pragma once

#include "config/config.hpp"
#include "storage/backup/archive_ends.hpp"
#include "zab/events.hpp"

#include <chrono>
#include <cstddef>
#include <memory>
#include <vector>

namespace zabd::server {

/// `last`: the data have at least this zxid.
[[nodiscard]] backup::StartingServer starting_server(const config::Config& config, const HardState& state, Zxid last);

class ArchiveLookout {
public:
    /// Begins to read.
    ArchiveLookout(const config::Config& config, const backup::StartingServer& server);
    /// Waits only briefly for the threads.
    ~ArchiveLookout();

    [[nodiscard]] std::size_t archives() const { return readers_.size(); }
    enum class Until : std::uint8_t { kRead, kTried };
    /// Returns at the latest that long after the construction.
    void await(Until until, Millis max) const;
    /// The archives that have been read since the last call. Logs those that are overdue.
    [[nodiscard]] std::vector<zab::ArchiveRead> take();

private:
    struct Reader;
    std::chrono::steady_clock::time_point began_ = std::chrono::steady_clock::now();
    std::vector<std::shared_ptr<Reader>> readers_;  // until their result is taken
};

}  // namespace zabd::server
