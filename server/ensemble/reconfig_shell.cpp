#include "server/ensemble/reconfig_shell.hpp"

#include "config/checks/member_warnings.hpp"
#include "config/listeners.hpp"
#include "server/system/server_log.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <fmt/ranges.h>

#include <system_error>
#include <utility>

namespace zabd::server {

ReconfigShell::ReconfigShell(boost::asio::io_context& io, config::Config& config, CoreFeed& feed)
    : io_(io), config_(config), feed_(feed), writer_(config) {
    if (config.ensemble && wire::version_in(config.ensemble->config_text) == Zxid{})
        voters_of_file_ = config.ensemble->membership.voters();
}

void ReconfigShell::execute(const core::CheckLine& check) {
    const auto members = zab::Configuration::parse(check.members);
    if (!members) return answer(check, members.error().where);
    if (checking_.exchange(true)) return answer(check, "the check of an earlier line still runs. Try again");
    auto next = config_;
    config::follow_members(next, *members);
    try {
        check_ = std::async(std::launch::async, [this, check, running = config_, next = std::move(next)] {
            const auto possible = config::check_move(running, next);
            checking_ = false;
            answer(check, possible ? "" : possible.error().where);
        });
    } catch (const std::system_error& error) {
        checking_ = false;
        answer(check, std::string("there is no thread to check the line: ") + error.what());
    }
}

void ReconfigShell::answer(const core::CheckLine& check, std::string objection) {
    boost::asio::post(io_, [this, link = check.link, number = check.number, objection = std::move(objection)] {
        feed_.submit(core::LineChecked{link, number, objection});
        feed_.finish_batch();
    });
}

bool ReconfigShell::follow(const zab::ConfigurationTracker& members, PeerShell& peers) {
    const auto& committed = members.committed();
    config::follow_members(config_, committed);
    peers.set_members(*config_.ensemble, members);
    if (std::exchange(version_, committed.version()) == committed.version()) return false;
    if (config::withholds_plain_port(config_)) {  // with this line in its files, the next start would open the port
        log_warning("{}", config::kWithheldPortWarning);
    } else {
        writer_.write(config_, committed.lines);
    }
    const bool member = committed.lines.servers.contains(config_.ensemble->self);
    log_info("members {}{}", fmt::join(wire::list_items(committed.text), " "),
             member ? "" : ". This server is not one of them, and follows without a vote");
    if (committed.version() == Zxid{} || voters_of_file_.empty()) return true;
    if (std::exchange(voters_of_file_, {}) != committed.membership.voters() && config_.wanted_members_file.empty())
        log_warning(
            "the server lines of {} are overruled: the ensemble has other participants. With "
            "reconfigEnabled=true only a reconfig changes them, such as zabctl members add",
            config_.file.filename().string());
    return true;
}

}  // namespace zabd::server
