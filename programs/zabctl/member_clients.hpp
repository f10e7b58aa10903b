// Asks every member about tenants, at its client port. So it needs nothing but the credentials of the connection.
//
// Rules     It tries the servers of --server, and for members that are none of them the addresses in their server lines.
#pragma once

#include "ops/tenants/questions.hpp"
#include "programs/zabctl/context.hpp"

namespace zabd::zabctl {

/// `first` is the context's root client, and `server` what its server has said. The references outlive the result.
[[nodiscard]] ops::tenants::Members members_of(Context& context, client::Client& first, wire::TenantServer server);

}  // namespace zabd::zabctl
