// Authorization after SASL authentication: the user's id in ACLs, and whether it may join the ensemble.
#pragma once

#include "net/sasl/exchange.hpp"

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

/// Maps a principal to its short name (auth_to_local). nullopt: the id is the full principal.
using ShortName = std::function<std::optional<std::string>(const Principal& principal, bool in_default_realm)>;

struct IdOptions {
    bool removes_host = false;
    bool removes_realm = false;
    ShortName short_name{};  // none: the name itself, in the default realm alone
};

/// A principal without a short name is used in full, so that users of other realms cannot impersonate local ones. If
/// Kerberos has no default realm, the server's realm is used.
[[nodiscard]] std::string id_of(const Step& login, const IdOptions& options);

/// True for every DIGEST-MD5 user. Anyone in a Kerberos realm can authenticate, so a principal must be the server's
/// own, or NAME/HOST in the server's realm with one of `hosts` (CVE-2023-44981).
[[nodiscard]] bool is_member(const Step& login, const std::vector<std::string>& hosts);
/// The principal is that of the server's service on any host of its realm, as a server that is no member yet has.
[[nodiscard]] bool is_same_service(const Step& login);

}  // namespace zabd::sasl
