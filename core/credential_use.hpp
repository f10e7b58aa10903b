// When one member has last seen a credential. It is not replicated.
#pragma once

#include "base/time.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <string>

namespace zabd::core {

struct CredentialUse {
    WallTime at{};
    std::string subject{};  // this and the next of a certificate
    WallTime expires{};
    std::int64_t connections = 0;  // of the client ports that have it now
};
using CredentialUses = std::map<std::string, CredentialUse, std::less<>>;  // by fingerprint

}  // namespace zabd::core
