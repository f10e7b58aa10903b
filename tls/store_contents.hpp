// What a file of keys and certificates holds, in each of the forms that Java reads. Only for this folder and its tests.
//
// Keys      A key that the password does not open is left out, because a trust store is of use without it.
// Errors    ErrorKind::kBadConfig, with a text that follows the file's name.
#pragma once

#include "base/result.hpp"
#include "tls/openssl.hpp"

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

/// The content decides about the form.
[[nodiscard]] Result<StoreContents> parse_store(std::string_view bytes, const std::string& password);

[[nodiscard]] Result<StoreContents> parse_pkcs12(std::string_view bytes, const std::string& password);
[[nodiscard]] Result<StoreContents> parse_jks(std::string_view bytes, const std::string& password);

}  // namespace zabd::tls
