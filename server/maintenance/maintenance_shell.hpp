// Background maintenance of a running server's data: owns the threads of the archiver and the scrubber.
#pragma once

#include "server/data/data_access.hpp"
#include "server/maintenance/archives.hpp"
#include "server/maintenance/repairs.hpp"
#include "server/maintenance/scrubber.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include <memory>
#include <optional>

namespace zabd::server {

class MaintenanceShell {
public:
    static constexpr std::chrono::seconds kArchiveAtStopMax{5};

    /// Starts the threads. Create it before the storage starts, so that it keeps the log that the archive needs.
    MaintenanceShell(boost::asio::io_context& io, const config::Config& config, DataAccess& data, Repairs& repairs);

    [[nodiscard]] bool found_corruption() const { return scrubber_ && !scrubber_->corruption().empty(); }
    void add_stats(ServerStats& stats) const;
    /// For a server that has closed its clients: archives all up to `applied`, or logs what is missing. Then calls
    /// `done`, after kArchiveAtStopMax at the latest.
    void finish_archive(Zxid applied, std::function<void()> done);
    /// Ends the threads. One that hangs in the archive is left to the destructor.
    void stop();

private:
    const Repairs& repairs_;
    boost::asio::steady_timer archive_deadline_;
    std::optional<Archives> archive_;
    std::optional<Scrubber> scrubber_;
};

}  // namespace zabd::server
