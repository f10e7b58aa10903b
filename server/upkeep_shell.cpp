#include "server/upkeep_shell.hpp"

#include <utility>

namespace zabd::server {

UpkeepShell::UpkeepShell(const Config& config, DataAccess& data, std::shared_ptr<LastRepair> last_repair)
    : config_(config), last_repair_(std::move(last_repair)) {
    if (config.backup.archives()) archive_.emplace(config, data);
    scrubber_.emplace(config, data, std::move(last_repair_->odd_state));
}

void UpkeepShell::compare_with(PeerShell& peers, const core::Core& core, const HardState& hard_state,
                               std::function<void(DataAccess::Work)> reopen) {
    peers_ = &peers;
    peers.set_repair(repair_.emplace(config_, core, hard_state, *last_repair_, std::move(reopen)));
}

void UpkeepShell::on_tick() {
    if (repair_) peers_->send_reports(repair_->on_tick(scrubber_->damage()));
}

void UpkeepShell::add_figures(ServerFigures& figures) const {
    if (archive_) figures.archive = archive_->figures();
    if (scrubber_) figures.checks = {.scrubs = scrubber_->readings(), .damaged = !scrubber_->damage().empty()};
    if (repair_) repair_->add_figures(figures.checks);
}

void UpkeepShell::stop() {
    archive_.reset();
    scrubber_.reset();
}

}  // namespace zabd::server
