#include "client/parent_acl.hpp"

#include "wire/hidden_digests.hpp"

#include <algorithm>

namespace zabd::client {

bool is_open(const AclList& acl) {
    return acl.empty() || std::ranges::any_of(acl, [](const Acl& entry) {
               return entry.id.scheme == "world" && (entry.permissions & wire::kCreate) != 0;
           });
}

AclList inherited_acl(AclList above) {
    if (is_open(above)) return open_acl();
    const auto hidden = std::erase_if(above, [](const Acl& entry) { return wire::hides_digests({entry}); });
    const auto restricts_creator = [](const Acl& entry) {
        return (entry.permissions & wire::kCreate) != 0 && entry.permissions != wire::kAllPermissions;
    };
    if (hidden != 0 || std::ranges::any_of(above, restricts_creator)) above.push_back(creator_acl().front());
    return above;
}

AclList without_creator(AclList acl) {
    std::erase(acl, creator_acl().front());
    return acl.empty() ? open_acl() : acl;
}

}  // namespace zabd::client
