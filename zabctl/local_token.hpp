// Finds the operator token of a server that this user runs without a configuration file (ops/local_token.hpp).
#pragma once

#include "zabctl/http_client.hpp"

#include <string>

namespace zabd::zabctl {

/// `ip_address`: where the connection to the endpoint has led. Empty: it is no such server. Blocks for at most the
/// endpoint's timeout.
[[nodiscard]] std::string local_token(const HttpEndpoint& endpoint, const std::string& ip_address);

}  // namespace zabd::zabctl
