#include "core/clients/client_state.hpp"

#include "znode/acl_rules.hpp"

namespace zabd::core {

std::vector<std::string> Client::identity_names(std::size_t max) const {
    constexpr std::size_t kIdBytesMax = 512;
    std::vector<std::string> names;
    for (const auto& identity : identities) {
        if (names.size() == max) break;
        if (znode::is_other_spelling(identity, identities)) continue;
        const auto name = znode::public_id(identity).substr(0, kIdBytesMax);
        names.push_back(identity.scheme + (name.empty() ? "" : ":") + std::string(name));
    }
    return names;
}

}  // namespace zabd::core
