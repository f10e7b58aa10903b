// The requests that store, change and present credentials.
#pragma once

#include "tests/unit/core/tenants/teams.hpp"
#include "znode/credentials.hpp"

#include <string>
#include <string_view>
#include <utility>

namespace zabd::core::test::tenants {

using znode::Credential;
using znode::Role;

inline std::string token_of(char digit) {
    return std::string(znode::kTokenPrefix) + std::string(2 * znode::kTokenRandomBytes, digit);
}

inline Credential issued(char digit, std::string name, Role role = Role::kApplication) {
    return {.fingerprint = znode::fingerprint_of(token_of(digit)), .name = std::move(name), .role = role};
}

inline Credential revoked(Credential credential, WallTime at = WallTime{5000}) {
    credential.revoked = at;
    return credential;
}

inline Asked storing(const Credential& credential, const wire::AclList& acl = znode::credentials_acl()) {
    return creation(znode::credential_path(credential.fingerprint), text_of(credential), {}, acl);
}

inline Asked changing(const Credential& credential) {
    return setting(znode::credential_path(credential.fingerprint), text_of(credential));
}

inline Asked creating_credentials() { return creation(znode::kCredentialsPath, "", {}, znode::credentials_acl()); }

inline Asked token_login(std::string_view token, std::string_view scheme = "token") {
    return asked(OpCode::kAuth, wire::AuthRequest{0, scheme, token});
}

}  // namespace zabd::core::test::tenants
