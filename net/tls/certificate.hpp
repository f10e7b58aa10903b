// Properties of a single X.509 certificate. Internal to net/tls.
#pragma once

#include "net/tls/openssl.hpp"

#include <chrono>
#include <span>
#include <string>
#include <vector>

namespace zabd::tls {

[[nodiscard]] std::chrono::sys_seconds time_of(const ASN1_TIME* time);
[[nodiscard]] std::chrono::sys_seconds expiry_of(const X509* certificate);
[[nodiscard]] bool is_valid_now(const X509* certificate);
/// `host`: a name or an address.
[[nodiscard]] bool is_for_host(X509* certificate, const std::string& host);
[[nodiscard]] bool is_for_any_host(X509* certificate, std::span<const std::string> hosts);
/// Whether it names itself as its issuer.
[[nodiscard]] bool is_root(X509* certificate);
/// Checks both name and signature, because two CAs may share a name after a rotation.
[[nodiscard]] bool is_signed_by(X509* certificate, const X509* issuer);
[[nodiscard]] std::vector<Certificate> shared_certificates(const STACK_OF(X509) * chain);

}  // namespace zabd::tls
