// A certificate authority that issues the certificates of members and clients.
//
// Format    All texts are PEM. A key store has a private key, its certificate, and any intermediate CAs.
// Rules     New keys are on the curve P-256. A certificate is valid from a day ago, because clocks differ, and no longer
//           than its CA.
#pragma once

#include "base/result.hpp"
#include "net/tls/certificate_facts.hpp"
#include "net/tls/options.hpp"

#include <chrono>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::tls {

struct Identity;

struct CertificateRequest {
    std::string name;      // the common name
    bool is_host = false;  // `name` is a host name or IP address, and may also be a server
    std::chrono::days lifetime{};
    std::set<std::string> aliases{};  // further DNS names of a host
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

/// The CRLs of a file in PEM or DER; perhaps none. One of `authorities` must have signed each. The text of an error
/// continues the file's name.
Result<std::string> revocation_lists_in(std::string_view bytes, std::string_view authorities);

struct IssuedCertificate : CertificateFacts {
    std::string text;
    std::set<std::string> dns_names;
};

/// The text of an error continues the file's name.
Result<IssuedCertificate> certificate_in(std::string_view key_store);
Result<std::vector<IssuedCertificate>> certificates_in(std::string_view text);

enum class Rigour {
    kIssuer,    // a trusted CA has issued it
    kOurs,      // what zabd demands: also dates, key usages and the host
    kStandard,  // what Python 3.13, Java and OpenSSL's default demand: also a root, RFC 5280 and 112 bits of security
};

/// Why a peer would refuse the key store; empty if it would not. `host` is empty for a client's. Ignores CRLs.
[[nodiscard]] std::string refusal_of(std::string_view key_store, std::string_view trust_store, Rigour rigour,
                                     const std::string& host = {});
[[nodiscard]] bool is_listed_in_crl(std::string_view key_store, std::string_view trust_store);

}  // namespace zabd::tls
