// A directory's CA, in ca.pem and ca.key, and the key stores that it issues. No private key is ever replaced.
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
};

class Certificates {
public:
    Certificates(Path directory, CertificateOptions options)
        : directory_(std::move(directory)), options_(std::move(options)) {}

    /// Unless the directory has a CA, takes the user's or creates one.
    Result<void> create_authority();
    /// The CA's certificates. Refuses if the user has named another CA.
    [[nodiscard]] Result<std::string> trust_store() const;

    struct Holder {
        std::string name;
        bool is_host = false;
    };
    struct KeyStore {
        std::string text;
        std::string expiry;  // a date
    };
    /// What `file` should have: its present text, unless it is missing or to be renewed. Only then is the CA's key read.
    Result<KeyStore> key_store(const Path& file, const Holder& holder);

private:
    Result<tls::Authority> authority();

    Path directory_;
    CertificateOptions options_;
    std::optional<tls::Authority> authority_;
};

/// `zabd certificates`: writes NAME.pem for each name, valid for both a server and a client.
Result<void> make_certificates(const Path& directory, const std::vector<std::string>& names,
                               const CertificateOptions& options, std::ostream& out);

/// 128 random bits in hexadecimal.
[[nodiscard]] std::string random_secret();

}  // namespace zabd::setup
