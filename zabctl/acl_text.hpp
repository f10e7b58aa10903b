// An ACL on the command line: entries (wire/acl_text.hpp), separated by commas.
#pragma once

#include "client/types.hpp"

#include <string>
#include <string_view>

namespace zabd::zabctl {

/// Throws Failure (kUsage) that names the malformed entry.
[[nodiscard]] client::AclList parse_acl(std::string_view text);

}  // namespace zabd::zabctl
