// What identifies a certificate as a credential. The fields are the arguments of znode::PresentedCertificate::of().
#pragma once

#include "base/time.hpp"

#include <functional>
#include <string>

struct x509_st;

namespace zabd::tls {

struct CertificateFacts {
    std::string key;      // the SHA-256 of its SubjectPublicKeyInfo, in hexadecimal
    std::string subject;  // see subject_of()
    WallTime begins{};    // see key_made_at()
    WallTime expires{};

    friend bool operator==(const CertificateFacts&, const CertificateFacts&) = default;
};

/// For the peer of a connection, see Stream::peer_certificate().
[[nodiscard]] CertificateFacts facts_of(const x509_st* certificate);

/// Asks the ensemble's credentials. Called on any thread.
using IsRevoked = std::function<bool(const CertificateFacts&)>;

}  // namespace zabd::tls
