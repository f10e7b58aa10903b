// Finds the address of a caller behind reverse proxies.
//
// Each proxy appends its peer to X-Forwarded-For, and the caller can invent all earlier entries. So the list is read from
// its end, for as long as a trusted proxy has written it. Other headers, such as Forwarded, are ignored: a proxy that sets
// only one header passes on the others as the caller wrote them.
#pragma once

#include "wire/acl.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::admin {

class TrustedProxies {
public:
    /// Such as "10.0.0.7" and "fd00::/8".
    explicit TrustedProxies(const std::vector<std::string>& networks);

    /// Spelled like the address of a socket. nullopt: a trusted proxy has written something that is no address.
    [[nodiscard]] std::optional<std::string> caller_address(std::string peer, std::string_view forwarded_for) const;

private:
    [[nodiscard]] bool contains(const std::string& address) const;

    wire::AclList networks_;
};

}  // namespace zabd::admin
