// Writes each version of the membership into ZooKeeper's configuration files (config/dynamic_files.hpp).
//
// Threads   the files are written on a thread of their own, in order: their disk may hang.
// Errors    Failures are warnings in the log. The server does not depend on these files.
//
// - If zoo.cfg cannot be written, the dynamic file goes into the data directory.
// - If the disk is full, the newest version is tried again every second, until the server stops.
// - A version that gives this server another machine's host waits likewise. After a restart, the server needs the host
//   in its files to hear of the correction (net/peer_listeners.hpp).
#pragma once

#include "base/system/worker.hpp"
#include "config/config.hpp"

#include <atomic>
#include <cstddef>
#include <string>

namespace zabd::server {

class DynamicConfigWriter {
public:
    /// `files`: the configuration without the stored members.
    explicit DynamicConfigWriter(const config::Config& files)
        : host_at_start_(files.ensemble ? files.ensemble->own().host : "") {}

    /// A server needs its own `server.N` line to start. If it is not a member, it gets the files of a joining observer.
    void write(const config::Config& config, wire::EnsembleLines lines);

private:
    /// May block for a name server.
    [[nodiscard]] bool names_this_machine(const config::Ensemble& ensemble) const;
    /// Retries until a newer version is queued.
    void write_with_retries(const config::Config& config, const wire::EnsembleLines& lines);
    /// Fails only if the disk is full.
    Result<void> write_now(const config::Config& config, const wire::EnsembleLines& lines);

    const std::string host_at_start_;
    std::atomic<std::size_t> versions_queued_ = 0;
    bool logged_read_only_ = false;
    bool logged_full_ = false;
    Worker worker_{Worker::AtEnd::kDrain};
};

}  // namespace zabd::server
