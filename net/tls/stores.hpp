// Key and trust stores: the files from which a server or client takes its certificates.
//
// Format    A store is PEM, PKCS12 or JKS, detected by content; or a directory with tls.crt, tls.key and ca.crt, as
//           Kubernetes mounts a secret of the type kubernetes.io/tls.
// Errors    ErrorKind::kBadConfig names the file, the cause and what to do.
//
// As in Java, all certificates of a PEM file are trusted, but only the trusted entries of other formats. So one such
// file can serve as both stores without trusting the issuer of its own certificate.
#pragma once

#include "base/result.hpp"
#include "net/tls/identity.hpp"
#include "net/tls/openssl.hpp"
#include "net/tls/options.hpp"

#include <string>
#include <vector>

namespace zabd::tls {

struct Trusted {
    std::vector<Certificate> certificates;    // of CAs or of individual peers; never empty
    std::vector<RevocationList> revocations;  // a PEM file may have some
    std::vector<Certificate> left_out{};      // CAs that are in the file, but not as trusted entries
};

[[nodiscard]] Result<std::string> password_of(const Store& store);
/// One for each certificate that belongs to a key of the store. Never empty.
[[nodiscard]] Result<std::vector<Identity>> load_identities(const Store& store);
[[nodiscard]] Result<Trusted> load_trusted(const Store& store);

/// Changes whenever one of the store's files is replaced, also through a symbolic link on the way to it.
[[nodiscard]] std::string fingerprint_of(const Store& store);

}  // namespace zabd::tls
