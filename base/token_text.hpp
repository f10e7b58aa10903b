// Finds tokens in text where a person has pasted one by mistake, so that it is neither stored nor shown.
//
// Rules     32 or more hexadecimal digits count as a token if they follow "zabd_", as in an issued one, "token:" or
//           "token ".
#pragma once

#include <string>
#include <string_view>

namespace zabd {

[[nodiscard]] bool has_token(std::string_view text);
/// With "..." in place of the digits of each token.
[[nodiscard]] std::string without_tokens(std::string_view text);

}  // namespace zabd
