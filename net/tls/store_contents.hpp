// Parses key stores and trust stores in the formats that Java reads: PEM, PKCS12 and JKS. Internal to net/tls.
//
// A key that the password cannot decrypt is skipped, because a trust store is usable without it. A CRL is never skipped.
//
// Errors    ErrorKind::kBadConfig, with a text that follows the file's name.
#pragma once

#include "base/result.hpp"
#include "net/tls/openssl.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace zabd::tls {

struct StoreContents {
    std::vector<Key> keys{};
    std::vector<Certificate> certificates{};  // of the keys, and of their issuers
    std::vector<Certificate> trusted{};       // what keytool lists as trustedCertEntry; of a PEM file, all certificates
    std::vector<RevocationList> revocations{};
};

/// Detects the format from the content.
[[nodiscard]] Result<StoreContents> parse_store(std::string_view bytes, const std::string& password);

[[nodiscard]] Result<StoreContents> parse_pkcs12(std::string_view bytes, const std::string& password);
[[nodiscard]] Result<StoreContents> parse_jks(std::string_view bytes, const std::string& password);

}  // namespace zabd::tls
