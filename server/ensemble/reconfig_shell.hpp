// Validates a reconfiguration for this server, and applies it to the configuration, the links and ZooKeeper's files.
//
// Threads   the core thread only. Other threads must not read the members or the client port of the configuration.
//           A check runs on a thread of its own, for which the destructor waits.
#pragma once

#include "server/ensemble/dynamic_config_writer.hpp"
#include "server/ensemble/peer_shell.hpp"
#include "zab/configuration_tracker.hpp"

#include <atomic>
#include <future>
#include <optional>
#include <set>
#include <string>

namespace zabd::server {

class ReconfigShell {
public:
    /// The arguments must outlive the object.
    ReconfigShell(boost::asio::io_context& io, config::Config& config, CoreFeed& feed);

    void execute(const core::CheckLine& check);
    /// Returns whether the committed members have another version than at the last call.
    bool follow(const zab::ConfigurationTracker& members, PeerShell& peers);

private:
    /// Thread-safe.
    void answer(const core::CheckLine& check, std::string objection);

    boost::asio::io_context& io_;
    config::Config& config_;
    CoreFeed& feed_;
    DynamicConfigWriter writer_;
    std::optional<Zxid> version_;
    std::set<ServerId> voters_of_file_;  // until they were compared; empty: it is a dynamic file, with a version
    std::atomic<bool> checking_ = false;
    std::future<void> check_;
};

}  // namespace zabd::server
