// The CRLs in a trust store. They count whatever the options say. Internal to net/tls.
//
// Rules     - A certificate is refused only if a CRL of its issuer lists it. The CRL's dates do not matter, so an old CRL
//             shuts nobody else out. The strict check is in revocation.hpp.
//           - A listed CA is refused with all that it has issued, even if the trust store has it.
//           - Only the issuer's newest CRL can put a certificate on hold.
// Bounds    A check costs a binary search in each CRL. Signatures are verified only for a certificate that is found.
// Threads   Thread-safe.
#pragma once

#include "net/tls/openssl.hpp"
#include "net/tls/status.hpp"

#include <optional>
#include <span>
#include <string>
#include <vector>

namespace zabd::tls {

class StoredLists {
public:
    /// `authorities`: all CAs that the stores have.
    StoredLists(std::span<const RevocationList> lists, std::span<const Certificate> authorities);

    /// The first certificate of a verified chain that is revoked, or null.
    [[nodiscard]] X509* find_revoked(std::span<const Certificate> chain) const;
    /// The issuer of a CRL that none of the authorities has signed. It counts only for a peer that sends that CA.
    [[nodiscard]] std::optional<std::string> unknown_issuer() const;
    /// Of the newest CRL of each issuer.
    [[nodiscard]] std::vector<ListExpiry> expiries() const;

private:
    struct List {
        RevocationList list;
        Certificate signer{};  // null: none of the authorities
        bool is_newest = true;
    };
    [[nodiscard]] bool is_revoked(X509* certificate, std::span<const Certificate> chain) const;

    std::vector<List> lists_;
    std::vector<Certificate> revoked_authorities_;
};

}  // namespace zabd::tls
