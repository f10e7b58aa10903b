// The certificate of one holder, from a file that may also have its key and its CAs.
//
// Errors    ErrorKind::kBadConfig, with a text that follows the file's name.
#pragma once

#include "base/result.hpp"
#include "net/tls/certificate_facts.hpp"

#include <string>
#include <string_view>

namespace zabd::tls {

struct LeafCertificate {
    /// The bytes are PEM, or a key store without a password. All certificates in them but one must be those of CAs.
    [[nodiscard]] static Result<LeafCertificate> parse(std::string_view bytes);

    /// `host`: a name or an address.
    [[nodiscard]] bool is_for(const std::string& host) const;

    std::string pem;  // has nothing else, so no secret
    CertificateFacts facts;
};

}  // namespace zabd::tls
