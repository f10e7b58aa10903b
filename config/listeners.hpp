// The table of a configuration's listeners: address, TLS and who may read; and its validation for a start, a hot
// restart, a reconfig and `zabd --check`. The rules for addresses are in core/ensemble/listeners.hpp.
//
// Effects   check_listeners() reads the stores. check_move() also looks up names, and binds ports for a moment.
// Threads   any.
#pragma once

#include "base/result.hpp"
#include "config/config.hpp"
#include "core/ensemble/listeners.hpp"
#include "net/tls/self_test.hpp"

#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::config {

struct Listener : core::Listener {
    std::optional<tls::Options> tls{};
    bool plain = true;  // accepts plaintext, perhaps besides TLS
    std::string_view readers = "anybody";
    std::string_view prefix{};    // of its messages
    bool waits_for_name = false;  // the server starts even if the name does not resolve to this machine yet
    /// A reconfig may have put this port into the server's line. Editing a local file cannot change it, so the server
    /// starts even if the port cannot be opened.
    bool imposed = false;
    std::string why_closed{};  // empty: it is to be opened
};

[[nodiscard]] core::Listeners listening_addresses(const Config& config);
[[nodiscard]] std::vector<Listener> listeners_of(const Config& config);
/// The first of its kind. nullopt: there is none, or it stays closed.
[[nodiscard]] std::optional<Listener> listener_to_open(const Config& config, Listener::Kind kind);
/// The plain client port, or else the secure one.
[[nodiscard]] std::optional<Listener> main_client_listener(const Config& config);
/// The uses and host names for which the members' certificates must be valid. Requires an ensemble.
[[nodiscard]] tls::Purpose quorum_purpose(const Config& config);
/// A line for each listener.
[[nodiscard]] std::string listeners_text(const Config& config);

/// Returns the problems with which the server can still start, or an error if it cannot.
Result<std::vector<PortProblem>> check_listeners(const Config& config);
/// Whether a server that runs with `running` can switch to `next`. Problems that it already has are ignored.
Result<void> check_move(const Config& running, const Config& next);

// The host names in a configuration. Numeric addresses are not names.

/// The names on which this server listens, once for each port.
[[nodiscard]] std::multiset<std::string> listening_names(const Config& config);
/// The listening names, and the names of all members.
[[nodiscard]] std::set<std::string> all_host_names(const Config& config);
/// A line for each listening name that has resolved to loopback addresses only, as Debian's /etc/hosts makes the
/// machine's own name do. Looks nothing up.
[[nodiscard]] std::vector<std::string> loopback_name_warnings(const Config& config);

/// Config::set_members() for a running server. If it serves only TLS, only a change of its committed line opens a
/// plaintext port. The line that it learns when it joins does not, because that may be older than its files.
void follow_members(Config& config, const zab::Configuration& members);
void close_plain_port(Config& config);
/// Whether clients on other machines can connect without TLS.
[[nodiscard]] bool exposes_plain_port(const Config& config);
/// Whether this server's line has a plaintext port that it keeps closed.
[[nodiscard]] bool withholds_plain_port(const Config& config);

/// This server's election port before the last Config::set_members(), if that has given it another host. At a start,
/// this is the port in its files: a machine that replaces a dead one may have stored the dead one's line.
[[nodiscard]] std::optional<Endpoint> former_election_port(const Config& config);

}  // namespace zabd::config
