// Background maintenance of a running server's data: owns the threads of the archiver and the scrubber.
#pragma once

#include "base/system/background_call.hpp"
#include "server/data/data_access.hpp"
#include "server/maintenance/archives.hpp"
#include "server/maintenance/repairs.hpp"
#include "server/maintenance/scrubber.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include <cstdint>
#include <memory>
#include <optional>

namespace zabd::server {

class MaintenanceShell {
public:
    static constexpr std::chrono::seconds kArchiveAtStopMax{5};

    /// Starts the threads. Create it before the storage starts, so that it keeps the log that the archive needs.
    MaintenanceShell(boost::asio::io_context& io, const config::Config& config, DataAccess& data, Repairs& repairs);

    [[nodiscard]] bool found_corruption() const { return scrubber_ && !scrubber_->corruption().empty(); }
    /// Whether a sole voter with corrupt files shall rewrite them now. Without the disk space for that it had better go
    /// on serving. That is measured in the background, so ask again and again.
    [[nodiscard]] bool may_rewrite(std::uint64_t state_bytes);
    void add_stats(ServerStats& stats) const;
    /// For a server that has closed its clients: archives all up to `applied`, or logs what is missing. Then calls
    /// `done`, after kArchiveAtStopMax at the latest.
    void finish_archive(Zxid applied, std::function<void()> done);
    /// Ends the threads. One that hangs in the archive is left to the destructor.
    void stop();

private:
    const config::Config& config_;
    const Repairs& repairs_;
    boost::asio::steady_timer archive_deadline_;
    std::optional<Archives> archive_;
    std::optional<Scrubber> scrubber_;
    std::optional<BackgroundCall<std::uint64_t>> free_bytes_;
};

}  // namespace zabd::server
