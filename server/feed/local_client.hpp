// A client inside this process: an HTTP caller, whom the admin endpoint has authenticated. The core trusts these
// fields.
#pragma once

#include "wire/acl.hpp"

#include <string>
#include <vector>

namespace zabd::server {

struct LocalClient {
    std::string address{};
    std::vector<wire::Id> identities{};  // for ACLs, limits and the audit log. The first is that of its address
};

}  // namespace zabd::server
