// What an endpoint reports about the files that it uses, for the health record and the metrics.
#pragma once

#include "net/tls/certificate_facts.hpp"

#include <chrono>
#include <string>
#include <vector>

namespace zabd::tls {

inline constexpr std::chrono::days kExpiryNotice{14};

/// Of a CRL in the trust store.
struct ListExpiry {
    std::string issuer;
    std::chrono::sys_seconds time;
    /// kExpiryNotice before `time`, but at most a third of the CRL's lifetime, because many last only a week.
    std::chrono::sys_seconds announced_from;
};

struct Status {
    std::chrono::sys_seconds expires;   // the earliest expiry of the current certificate and its CAs
    std::vector<CertificateFacts> own;  // all that the key store has
    std::vector<ListExpiry> lists;      // the earliest first
    bool refuses_files = false;         // they have changed, and the former ones are still in use
};

}  // namespace zabd::tls
