#include "server/maintenance/maintenance_shell.hpp"

#include "base/text.hpp"
#include "server/system/server_log.hpp"

#include <boost/asio/post.hpp>

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <utility>

namespace zabd::server {
namespace {

/// 0 if the disk does not say.
std::uint64_t free_bytes_in(const std::filesystem::path& directory) {
    std::error_code error;
    const auto space = std::filesystem::space(directory, error);
    return error ? 0 : space.available;
}

}  // namespace

MaintenanceShell::MaintenanceShell(boost::asio::io_context& io, const config::Config& config, DataAccess& data,
                                   Repairs& repairs)
    : config_(config), repairs_(repairs), archive_deadline_(io) {
    if (config.backup.archives()) {
        archive_.emplace(config, data);
        data.set_archive([this](DataAccess::Archived done) { archive_->archive_now(std::move(done)); });
    }
    scrubber_.emplace(config, data, repairs.release_diverged_state());
}

bool MaintenanceShell::may_rewrite(std::uint64_t state_bytes) {
    const auto now = instant_of(std::chrono::steady_clock::now());
    if (!config_.core.zab.repairs || !zab::is_repair_due(repairs_.last_at(), now)) return false;
    if (!free_bytes_)
        free_bytes_.emplace([data = config_.data_dir, log = config_.log_dir] {
            return std::min(free_bytes_in(data), free_bytes_in(log));
        });
    if (!free_bytes_->done() || free_bytes_->age() < std::chrono::seconds(1)) return false;
    return std::exchange(free_bytes_, std::nullopt)->result() >= 2 * (state_bytes + config_.log.segment_bytes);
}

void MaintenanceShell::finish_archive(Zxid applied, std::function<void()> done) {
    if (!archive_) return done();
    const auto why = std::make_shared<std::string>(fmt::format("it did not finish in {} s", kArchiveAtStopMax.count()));
    archive_deadline_.expires_after(kArchiveAtStopMax);
    archive_deadline_.async_wait([this, applied, why, done = std::move(done)](const boost::system::error_code&) {
        if (const auto archived = archive_->zxid(); archived.value_or(Zxid{}) < applied)
            log_error(
                "the archive lacks the transactions {}up to zxid={}: {}. They are in this server's data: keep those",
                archived ? "after zxid=" + hex(*archived) + " " : "", hex(applied), *why);
        done();
    });
    archive_->archive_now([this, why](const Result<Zxid>& outcome) {
        boost::asio::post(archive_deadline_.get_executor(), [this, why, outcome] {
            if (!outcome) *why = outcome.error().where;
            archive_deadline_.cancel();
        });
    });
}

void MaintenanceShell::add_stats(ServerStats& stats) const {
    if (archive_) stats.archive = archive_->stats();
    if (scrubber_) stats.checks = {.scrubs = scrubber_->passes(), .corrupt = found_corruption()};
    stats.checks.repairs = repairs_.count();
}

void MaintenanceShell::stop() {
    if (archive_ && !archive_->stop()) log_warning("the archive does not answer: continuing without waiting for it");
    scrubber_.reset();
}

}  // namespace zabd::server
