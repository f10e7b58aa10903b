// Asks the servers of an ensemble for their health, with four-letter words. Needs no session and no quorum.
#pragma once

#include "client/hosts.hpp"
#include "ops/survey.hpp"
#include "wire/server_lines.hpp"
#include "zabctl/context.hpp"

#include <boost/asio/awaitable.hpp>

#include <vector>

namespace zabd::zabctl {

struct ServerStatus {
    client::Host host;
    ops::Probe probe;

    /// It answers at least reads.
    [[nodiscard]] bool serves() const { return probe.answer && !probe.answer->looking(); }
};

/// So short that one unreachable server does not delay the output for long.
[[nodiscard]] client::Millis status_timeout(const Context& context);

/// Asks the servers in --server.
boost::asio::awaitable<std::vector<ServerStatus>> probe_named(Context& context);
/// Adds the members that are not among `servers`, if their lines say where to ask.
boost::asio::awaitable<void> probe_others(Context& context, const wire::EnsembleLines& members,
                                          std::vector<ServerStatus>& servers);

/// Of the members whose lines have a client port. With `tls`, a secure one comes first.
[[nodiscard]] std::vector<client::Host> client_hosts(const wire::EnsembleLines& members, bool tls = false);

[[nodiscard]] ops::Survey survey_of(const wire::EnsembleLines& members, const std::vector<ServerStatus>& servers);

}  // namespace zabd::zabctl
