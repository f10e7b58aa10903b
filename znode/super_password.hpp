// The super user's password as a credential of the ensemble, so that it can change without a restart.
//
// Without a record, superDigest decides. A revocation ends the configured password, and a token's record named
// kSuperPasswordName adds another. Only a super user may create that, or an operator could make itself one.
#pragma once

#include "znode/credential_table.hpp"

#include <string>
#include <string_view>

namespace zabd::znode {

inline constexpr std::string_view kSuperPasswordName = "super";

/// Of "USER:PASSWORD". No token begins with a line break, so the password cannot be tried as one, past the limit of logins.
[[nodiscard]] inline std::string fingerprint_of_login(std::string_view login) {
    return fingerprint_of(std::string("\n").append(login));
}

/// `is_configured`: the password has the digest superDigest.
[[nodiscard]] inline bool is_super_password(const TokenCheck& check, bool is_configured) {
    if (check.verdict == TokenCheck::Verdict::kUnknown) return is_configured;
    return check.verdict == TokenCheck::Verdict::kValid &&
           (is_configured || check.identities.front().id == kSuperPasswordName);
}

}  // namespace zabd::znode
