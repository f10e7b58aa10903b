#include "core/access_refusal.hpp"

#include "base/text.hpp"
#include "znode/access_decision.hpp"

#include <algorithm>
#include <string>

namespace zabd::core {

Event refusal_event(const StateMachine& machine, const Options& options, const RefusedAccess& refused) {
    constexpr std::size_t kIdentitiesNamed = 4;
    const auto& [session, identities, wanted, path] = refused;
    std::string names;
    for (const auto& identity : identities.first(std::min(identities.size(), kIdentitiesNamed)))
        if (!znode::is_other_spelling(identity, identities))
            names += " " + identity.scheme + ":" + printable(znode::public_id(identity));
    auto [allowed, rule] = znode::decide_access(machine.state(), options.prepare.check_acls, identities, wanted, path);
    if (allowed) rule = "a rule of a node below the path, or an ACL that has just been set, forbids it";
    return {Event::Kind::kAccessRefused, session, machine.zxid_applied(),
            "no access for client" + names + ": " + rule + std::string(kBeforeRefusedRequest) +
                std::string(znode::permission_name(wanted)) + " " + printable(path) + " session=" + hex(session)};
}

}  // namespace zabd::core
