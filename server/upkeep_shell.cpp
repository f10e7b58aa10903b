#include "server/upkeep_shell.hpp"

#include <utility>

namespace zabd::server {

UpkeepShell::UpkeepShell(const Config& config, DataAccess& data, std::shared_ptr<LastRepair> last_repair)
    : config_(config), last_repair_(std::move(last_repair)) {
    if (config.backup.archives()) archive_.emplace(config, data);
    scrubber_.emplace(config, data, std::move(last_repair_->odd_state));
}

void UpkeepShell::add_figures(ServerFigures& figures) const {
    if (archive_) figures.archive = archive_->figures();
    if (scrubber_) figures.checks = {.scrubs = scrubber_->readings(), .damaged = found_damage()};
    figures.checks.repairs = last_repair_->count;
}

void UpkeepShell::stop() {
    archive_.reset();
    scrubber_.reset();
}

}  // namespace zabd::server
