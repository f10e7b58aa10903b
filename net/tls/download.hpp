// Fetches a CRL or an OCSP response. Plain HTTP is enough, because both are signed.
//
// Time      A download blocks for about two seconds in all. Only the lookup of a proxy's name has no deadline.
//
// The redirects 301 and 302 are followed, at most five times. OpenSSL's HTTP client reports no other redirects.
#pragma once

#include "base/result.hpp"

#include <string>

namespace zabd::tls {

/// Sends a GET, or a POST if `ocsp_request` is not empty. The body is truncated at the deadline or beyond 32 MiB.
[[nodiscard]] Result<std::string> download(std::string url, const std::string& ocsp_request);

}  // namespace zabd::tls
