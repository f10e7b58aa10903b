// A certificate authority that issues the certificates of members and clients.
//
// Format    All texts are PEM. A key store has a private key, its certificate, and any intermediate CAs.
// Rules     New keys are on the curve P-256. A certificate is valid from a day ago, because clocks differ, and no longer
//           than its CA.
#pragma once

#include "base/result.hpp"
#include "net/tls/options.hpp"

#include <chrono>
#include <memory>
#include <string>
#include <string_view>

namespace zabd::tls {

struct Identity;

struct CertificateRequest {
    std::string name;      // the common name
    bool is_host = false;  // `name` is a host name or IP address, and may also be a server
    std::chrono::days lifetime{};
};

class Authority {
public:
    struct Texts {
        std::string key;
        std::string certificate;
    };

    /// A new root CA.
    static Result<Texts> create(const std::string& name, std::chrono::days lifetime);
    /// Refuses a certificate that has expired, or is not a CA's.
    static Result<Authority> load(const Store& store);

    /// Returns a key store. It has the key of the key store `former`, unless that is empty.
    [[nodiscard]] Result<std::string> issue(const CertificateRequest& request, std::string_view former = {}) const;

private:
    explicit Authority(std::shared_ptr<const Identity> identity) : identity_(std::move(identity)) {}

    std::shared_ptr<const Identity> identity_;
};

/// The certificates of a trust store, without any key that its file has.
Result<std::string> certificates_of(const Store& trust_store);

struct IssuedCertificate {
    std::string public_key;
    std::chrono::sys_seconds expiry;
};

/// The text of an error continues the file's name.
Result<IssuedCertificate> certificate_in(std::string_view key_store);

}  // namespace zabd::tls
