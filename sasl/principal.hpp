// What a finished login means: an id for ACLs, or the right to join an ensemble.
#pragma once

#include "sasl/exchange.hpp"

#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace zabd::sasl {

struct Principal {
    std::string name;
    std::string host;  // empty: it has none
    std::string realm;
};

/// What stands in an id in place of the principal's name. nullopt: the id is the whole principal.
using ShortName = std::function<std::optional<std::string>(const Principal& principal, bool in_default_realm)>;

struct IdOptions {
    bool removes_host = false;
    bool removes_realm = false;
    ShortName short_name{};  // none: the name itself, in the default realm alone
};

/// Principals without a short name stay whole, so that those of other realms cannot pass for our own users. If
/// Kerberos has no default realm, the server's counts.
[[nodiscard]] std::string id_of(const Step& login, const IdOptions& options);

/// True for every user of DIGEST-MD5. A principal must be the server's own, or NAME/HOST in the server's realm with one
/// of these hosts: everybody else in the realm can log in too (CVE-2023-44981).
[[nodiscard]] bool is_member(const Step& login, const std::vector<std::string>& hosts);

}  // namespace zabd::sasl
