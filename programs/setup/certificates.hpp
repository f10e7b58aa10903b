// A directory's CA, in ca.pem and ca.key, its CRLs, and the key stores that it issues.
//
// Rules     A new CA must satisfy standard TLS clients. Once it is the directory's, only what zabd itself would refuse is an
//           error, because an ensemble must be able to renew. A certificate that a CRL lists is not renewed.
#pragma once

#include "net/tls/authority.hpp"
#include "programs/setup/files.hpp"

#include <chrono>
#include <optional>
#include <ostream>
#include <string>
#include <vector>

namespace zabd::setup {

struct CertificateOptions {
    tls::Store ca{};  // the user's own CA, or only the key of the directory's. That key is not copied
    int days = 365;
    bool renew = false;
    bool asks_dns = false;  // for the names of addresses
};

class Certificates {
public:
    Certificates(Path directory, CertificateOptions options)
        : directory_(std::move(directory)), options_(std::move(options)) {}

    /// Unless the directory has a CA, takes the user's or creates one.
    Result<void> create_authority();
    /// The CA's certificates, and the CRLs in the directory's *.pem and *.crl. Refuses if the user has named another CA.
    Result<std::string> trust_store();

    struct Holder {
        std::string name;
        bool is_host = false;
        bool needs_new_key = false;
    };
    struct KeyStore {
        std::string text;
        tls::IssuedCertificate certificate;
        bool is_revoked = false;  // by a CRL
        std::string warning{};    // why standard clients refuse it
    };
    /// What `file` should have: its present text, unless it is missing, or to be renewed or replaced. Only then is the CA's
    /// key read.
    Result<KeyStore> key_store(const Path& file, const Holder& holder);

private:
    Result<std::string> revocation_lists(const std::string& authorities) const;
    Result<std::string> issue(const Holder& holder, const std::string& former);
    Result<tls::Authority> authority();

    Path directory_;
    CertificateOptions options_;
    std::optional<tls::Authority> authority_;
    std::string trust_store_;  // empty until it is read
};

/// `zabd certificates`: writes NAME.pem for each name, valid for both a server and a client.
Result<void> make_certificates(const Path& directory, const std::vector<std::string>& names,
                               const CertificateOptions& options, std::ostream& out);

/// 128 random bits in hexadecimal.
[[nodiscard]] std::string random_secret();

}  // namespace zabd::setup
