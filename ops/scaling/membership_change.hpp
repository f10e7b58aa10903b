// Checks a change of the members against the running servers, and makes it. For zabctl and the admin endpoint.
//
// Checks    the servers are asked at their client ports. The new one must answer, have its number, and serve no other
//           ensemble. Those that serve must be a quorum before, between and after the steps.
//           The session must be allowed to write /zookeeper/config.
// Races     each step holds only for the version that the step before has made. One that is lost with the connection is
//           asked for again.
// Errors    are thrown. What was done until then stays, and is safe: at worst there is one observer more or less.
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
};

/// `session` has no chroot. Returns the lines of the members afterwards.
boost::asio::awaitable<std::string> apply_membership_change(client::Client& session, MemberChange change,
                                                            Options options);

}  // namespace zabd::ops::scaling
