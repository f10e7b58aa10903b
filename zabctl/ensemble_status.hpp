// The state of each server of an ensemble, read with four-letter words. Needs no session and no quorum.
#pragma once

#include "client/hosts.hpp"
#include "client/options.hpp"
#include "client/types.hpp"
#include "ops/probe.hpp"
#include "wire/server_lines.hpp"

#include <boost/asio/awaitable.hpp>

#include <optional>
#include <string>
#include <vector>

namespace zabd::zabctl {

struct ServerStatus {
    client::Host host;
    std::string problem;  // empty: the server serves requests
    bool alive = false;   // it accepted a connection and replied
    ops::SrvrAnswer told;

    [[nodiscard]] bool takes_writes() const { return problem.empty() && told.role != "read-only"; }
};

boost::asio::awaitable<ServerStatus> status_of(client::Host host, client::Millis timeout,
                                               std::optional<client::Tls> tls);

/// Of the members whose lines have a client port.
[[nodiscard]] std::vector<client::Host> client_hosts(const wire::EnsembleLines& members, bool tls = false);

/// The line that the servers' pages show too, from the states of the servers that were asked. Empty if `members` does
/// not tell which servers are a quorum.
[[nodiscard]] std::string health_text(const wire::EnsembleLines& members, const std::vector<ServerStatus>& servers);

}  // namespace zabd::zabctl
