// State of other members where they cannot be asked at their client ports: those have only TLS, and this server has no
// certificate of a client. A member sends the text of srvr over the link between members instead.
#pragma once

#include "admin/member_queries.hpp"
#include "ops/member_probes.hpp"
#include "server/queries.hpp"

#include <boost/asio/awaitable.hpp>

namespace zabd::admin {

/// Lets this server answer. Both arguments must outlive the questions.
void serve_own_report(MemberQueries& members, server::Queries& queries);

/// Asks the other members of which `reports` has no answer, and adds those that answer now.
[[nodiscard]] boost::asio::awaitable<ops::Sightings> completed_over_links(MemberQueries& members,
                                                                          ops::Sightings reports);

}  // namespace zabd::admin
