// Writes each version of the membership into ZooKeeper's configuration files (config/dynamic_files.hpp).
//
// Threads   the files are written on a thread of their own, in order: their disk may hang.
// Read-only if zoo.cfg cannot be written, the dynamic file goes into the data directory.
// Full disk the newest version is tried again every second, until the server stops.
// Errors    are warnings in the log. The server does not depend on these files.
#pragma once

#include "server/config/config.hpp"

#include <boost/asio/steady_timer.hpp>
#include <boost/asio/thread_pool.hpp>

#include <optional>

namespace zabd::server {

class DynamicConfigWriter {
public:
    ~DynamicConfigWriter();

    /// A server needs its own `server.N` line to start. If it is not a member, it gets the files of a joining observer.
    void write(const Config& config, EnsembleLines lines);

private:
    struct Version {
        Config config;
        EnsembleLines lines;
    };
    void write_pending();
    /// Fails only if the disk is full.
    Result<void> write_now(const Config& config, const EnsembleLines& lines);

    boost::asio::thread_pool thread_{1};  // uses the members below
    boost::asio::steady_timer retry_{thread_};
    std::optional<Version> pending_;
    bool logged_read_only_ = false;
    bool logged_full_ = false;
};

}  // namespace zabd::server
