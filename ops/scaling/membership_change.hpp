// Validates a membership change against the running servers, and applies it by dynamic reconfiguration. Used by zabctl
// and the admin endpoint.
//
// - The servers are probed at their client ports. The new server must respond, have the expected id, and not serve
//   another ensemble. The serving voters must form a quorum before, between and after the steps. The session must be
//   allowed to write /zookeeper/config.
// - Each step is conditional on the configuration version that the previous step produced. So a step can be retried
//   after a connection loss.
//
// Errors    Failures are thrown. Completed steps are not rolled back, which is safe: at worst an observer was added or
//           removed.
#pragma once

#include "client/client.hpp"
#include "ops/scaling/plan.hpp"

#include <boost/asio/awaitable.hpp>

#include <cstdint>
#include <functional>
#include <optional>
#include <stdexcept>
#include <string>

namespace zabd::ops::scaling {

/// A check has failed. Errors of requests are client::Failure instead.
class PreconditionFailed : public std::runtime_error {
public:
    using std::runtime_error::runtime_error;
};

struct Options {
    bool dry_run = false;                 // check, and report the steps
    client::Millis sync_timeout{60'000};  // for the new server to synchronise
    std::function<void(const std::string& line)> report;
    std::optional<client::Tls> tls{};  // to ask servers at their secure ports
    std::uint16_t secure_port = 0;     // of a new server whose line has no client port
    /// The servers' plain ports listen on loopback, whatever their lines say, as with TLS in the Helm chart. So those on
    /// other machines are asked at a secure port.
    bool plain_ports_are_local = false;
    bool attended = true;           // an operator asks for the change, so the report begins with warnings
    bool may_rejoin = true;         // remove and add an observer whose promotion is refused, as ZooKeeper needs
    std::optional<Zxid> version{};  // of the members for which the change was decided
    std::function<boost::asio::awaitable<bool>()> still_wanted{};  // asked before each step
};

/// For an operator who changes the members of a server with HealthRecord::declared_members.
inline constexpr const char* kDeclaredMembersWarning =
    "warning: the members are declared in zabd.wantedMembersFile, and status warns while they differ. Update that file "
    "on every member, or the values of the Helm chart";

/// `session` has no chroot. Returns the lines of the members afterwards.
boost::asio::awaitable<std::string> apply_membership_change(client::Client& session, MemberChange change,
                                                            Options options);

}  // namespace zabd::ops::scaling
