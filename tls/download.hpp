// Asks a web server for a CRL or an OCSP answer, by plain HTTP: both are signed.
//
// Waiting   Blocks for about two seconds in all. Only the lookup of a proxy's name has no deadline.
// Redirects 301 and 302 are followed, five times at most. OpenSSL's client tells of no others.
#pragma once

#include "base/result.hpp"

#include <string>

namespace zabd::tls {

/// GET, or with an `ocsp_request` POST. A body that is not whole in time, or has more than 32 MiB, is cut off.
[[nodiscard]] Result<std::string> download(std::string url, const std::string& ocsp_request);

}  // namespace zabd::tls
