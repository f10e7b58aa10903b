// What a caller who is no operator may know of sessions while there are tenants.
//
// Rules     - Ephemerals and watches in a tenant that does not admit the caller are neither listed nor counted.
//           - An application sees only those in its tenants, and only the sessions that belong to them: those with
//             such an ephemeral or watch, and those of an identity that has a grant. A grant that lets a network or
//             everybody read makes nobody belong.
// Bounds    Looks at all ephemerals, and at the watches and sessions of the members that are asked, in slices.
// Threads   Used on the admin thread only.
#pragma once

#include "admin/client_info.hpp"
#include "admin/member_queries.hpp"
#include "admin/router.hpp"
#include "admin/services.hpp"

#include <boost/asio/awaitable.hpp>

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace zabd::admin {

struct ShownSession {
    std::size_t ephemerals = 0;
    std::int64_t watches = 0;
    // Only if one session was asked for. At most kSessionPathsMax each, redacted as the ACLs demand.
    std::vector<std::string> ephemeral_paths{};
    std::vector<WatchInfo> watch_list{};
};

struct ShownSessions {
    std::map<SessionId, ShownSession> sessions;  // for a reader, those without anything to count are missing
    MissingMembers missing;
};

/// `only`: kNone for all sessions.
[[nodiscard]] boost::asio::awaitable<ShownSessions> find_shown_sessions(Services& services, const Caller& caller,
                                                                        std::vector<ServerId> servers, SessionId only);

void serve_shown_sessions(Services& services);

}  // namespace zabd::admin
