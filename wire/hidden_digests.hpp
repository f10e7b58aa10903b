// To a client without the admin permission, getACL shows each digest as "user:x".
#pragma once

#include "wire/acl.hpp"

#include <algorithm>

namespace zabd::wire {

/// A node that got such an ACL would lock its users out.
[[nodiscard]] inline bool hides_digests(const AclList& acl) {
    return std::ranges::any_of(
        acl, [](const Acl& entry) { return entry.id.scheme == "digest" && entry.id.id.ends_with(":x"); });
}

}  // namespace zabd::wire
