// The rules of security.auth_to_local, which make a short name of a Kerberos principal:
//
//   RULE:[2:$1@$0](hbase@CORP)s/.*/hbase/ DEFAULT
//
// Rules     ZooKeeper's. A rule is for principals of so many components. It builds a text of the realm ($0) and the
//           components ($1, $2); if the pattern matches all of that, it substitutes, with g everywhere. DEFAULT gives
//           the first component of principals of the default realm. The first rule that applies decides, and gives no
//           name if its result has a / or an @.
// Format    Patterns are RE2's, which takes linear time. What RE2 lacks or reads otherwise than Java is an error.
#pragma once

#include "base/result.hpp"
#include "net/sasl/principal.hpp"

#include <string_view>

namespace zabd::config {

/// An error's text follows the key in a message.
[[nodiscard]] Result<sasl::ShortName> parse_name_rules(std::string_view text);

}  // namespace zabd::config
