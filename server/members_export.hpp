// Writes each version of the members into ZooKeeper's configuration files (config/dynamic_files.hpp).
//
// Threads   the files are written on a thread of their own, in order: their disk may hang.
// Read-only if zoo.cfg cannot be written, the dynamic file goes into the data directory.
// Errors    are warnings in the log. The server does not depend on these files.
#pragma once

#include "server/config/config.hpp"

#include <boost/asio/thread_pool.hpp>

#include <filesystem>

namespace zabd::server {

class MembersExport {
public:
    explicit MembersExport(const Config& config);
    ~MembersExport() { thread_.join(); }

    /// A server that is not one of the members keeps its files: it needs its own line to start.
    void write(const EnsembleLines& lines);

private:
    void write_now(const EnsembleLines& lines);

    std::filesystem::path file_;
    std::filesystem::path data_dir_;
    ServerId self_;
    bool told_read_only_ = false;
    boost::asio::thread_pool thread_{1};
};

}  // namespace zabd::server
