// Asks the servers of an ensemble for their health, with four-letter words. Needs no session and no quorum.
#pragma once

#include "client/hosts.hpp"
#include "ops/survey.hpp"
#include "programs/zabctl/context.hpp"
#include "wire/server_lines.hpp"

#include <boost/asio/awaitable.hpp>

#include <string>
#include <vector>

namespace zabd::zabctl {

struct ServerStatus {
    client::Host host;
    ops::Probe probe;
    std::string tree_problem{};  // set by compare_node_counts()

    /// Whether the server serves at least reads.
    [[nodiscard]] bool serves() const { return probe.answer && !probe.answer->looking(); }
};

/// A short timeout, so that one unreachable server does not delay the output for long.
[[nodiscard]] client::Millis status_timeout(const Context& context);

/// Asks the servers in --server.
boost::asio::awaitable<std::vector<ServerStatus>> probe_named(Context& context);
/// Whether a server in --server has this flag in its health record.
boost::asio::awaitable<bool> any_named_reports(Context& context, bool wire::HealthRecord::* flag);
/// The newest configuration in these servers' answers. If it has no members, only a session can read it.
[[nodiscard]] wire::EnsembleLines reported_members(const std::vector<ServerStatus>& servers);
/// Probes and appends the members that are not in `servers`, if their server lines have a client address.
boost::asio::awaitable<void> probe_others(Context& context, const wire::EnsembleLines& members,
                                          std::vector<ServerStatus>& servers);
/// Finds trees that differ from a ZooKeeper member's. While that is open, it asks again, for about a second.
boost::asio::awaitable<void> compare_node_counts(Context& context, std::vector<ServerStatus>& servers);

/// The client addresses in the server lines. With `tls`, a member's secure port is preferred.
[[nodiscard]] std::vector<client::Host> client_hosts(const wire::EnsembleLines& members, bool tls = false);

[[nodiscard]] ops::Survey survey_of(const wire::EnsembleLines& members, const std::vector<ServerStatus>& servers);

}  // namespace zabd::zabctl
