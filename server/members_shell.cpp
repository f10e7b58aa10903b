#include "server/members_shell.hpp"

#include <fmt/ranges.h>
#include <spdlog/spdlog.h>

#include <utility>

namespace zabd::server {

MembersShell::MembersShell(Config& config) : config_(config) {
    if (config.ensemble && wire::version_in(config.ensemble->config_text) == Zxid{})
        voters_of_file_ = config.ensemble->membership.voters();
}

bool MembersShell::follow(const zab::Members& members, PeerShell& peers) {
    const auto& committed = members.committed();
    config_.set_members(committed);
    peers.set_members(*config_.ensemble, members.proposed());
    if (std::exchange(version_, committed.version()) == committed.version()) return false;
    if (!export_) export_.emplace();
    export_->write(config_, committed.lines);
    const bool member = committed.lines.servers.contains(config_.ensemble->self);
    spdlog::info("members {}{}", fmt::join(wire::list_items(committed.text), " "),
                 member ? "" : ". This server is not one of them, and follows without a vote");
    if (committed.version() == Zxid{} || voters_of_file_.empty()) return true;
    if (std::exchange(voters_of_file_, {}) != committed.membership.voters())
        spdlog::warn(
            "the server lines of {} are overruled: the ensemble has other participants. With "
            "reconfigEnabled=true only a reconfig changes them, such as zabctl members add",
            config_.file.filename().string());
    return true;
}

}  // namespace zabd::server
