// Writes each version of the membership into ZooKeeper's configuration files (config/dynamic_files.hpp).
//
// Threads   the files are written on a thread of their own, in order: their disk may hang.
// Errors    Failures are warnings in the log. The server does not depend on these files.
//
// - If zoo.cfg cannot be written, the dynamic file goes into the data directory.
// - If the disk is full, the newest version is tried again every second, until the server stops.
#pragma once

#include "base/system/worker.hpp"
#include "server/config/config.hpp"

#include <atomic>
#include <cstddef>

namespace zabd::server {

class DynamicConfigWriter {
public:
    /// A server needs its own `server.N` line to start. If it is not a member, it gets the files of a joining observer.
    void write(const Config& config, EnsembleLines lines);

private:
    /// Retries while the disk is full, until a newer version is queued.
    void write_with_retries(const Config& config, const EnsembleLines& lines);
    /// Fails only if the disk is full.
    Result<void> write_now(const Config& config, const EnsembleLines& lines);

    std::atomic<std::size_t> versions_queued_ = 0;
    bool logged_read_only_ = false;
    bool logged_full_ = false;
    Worker worker_{Worker::AtEnd::kDrain};
};

}  // namespace zabd::server
