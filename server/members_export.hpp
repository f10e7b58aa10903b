// Writes each version of the members into ZooKeeper's configuration files (config/dynamic_files.hpp).
//
// Threads   the files are written on a thread of their own, in order: their disk may hang.
// Read-only if zoo.cfg cannot be written, the dynamic file goes into the data directory.
// Errors    are warnings in the log. The server does not depend on these files.
#pragma once

#include "server/config/config.hpp"

#include <boost/asio/thread_pool.hpp>

namespace zabd::server {

class MembersExport {
public:
    ~MembersExport() { thread_.join(); }

    /// A server that is not one of the members needs a line to start, and gets the files of one that shall join.
    void write(const Config& config, EnsembleLines lines);

private:
    void write_now(const Config& config, const EnsembleLines& lines);

    bool told_read_only_ = false;
    boost::asio::thread_pool thread_{1};
};

}  // namespace zabd::server
