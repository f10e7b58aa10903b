// Whether a certificate has been revoked.
//
// Sources   With `ocsp`, the responder that the certificate names. With `crl`, if that gives no answer: a list of its
//           issuer in the trust store, or else one at the certificate's distribution points. Both by plain HTTP, as
//           usual: answers are signed. A certificate about which nothing can be learned is refused.
// Waiting   A question blocks its thread for about two seconds. A verdict is kept for five minutes. What
//           a server has sent, or that it is silent, is kept for ten seconds, so that a crowd of clients asks it once.
// Threads   any.
#pragma once

#include "base/result.hpp"
#include "tls/openssl.hpp"
#include "tls/options.hpp"

#include <chrono>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace zabd::tls {

class Revocation {
public:
    Revocation(const Options& options, std::vector<RevocationList> lists);

    /// The caller has verified that a trusted `issuer` signed the certificate, so the addresses in it are the issuer's.
    [[nodiscard]] Result<bool> is_revoked(X509* certificate, X509* issuer);

private:
    /// Values by key, each for a while.
    template <class Value>
    class Cache {
    public:
        std::optional<Value> find(const std::string& key);
        void keep(const std::string& key, Value value, std::chrono::seconds time);

    private:
        std::mutex mutex_;
        std::map<std::string, std::pair<Value, std::chrono::steady_clock::time_point>> entries_;
    };

    Result<bool> check_ocsp(X509* certificate, X509* issuer);
    Result<bool> check_crls(X509* certificate, X509* issuer);
    Result<bool> check_distribution_point(const std::string& url, X509* certificate, X509* issuer);
    /// GET, or with an OCSP `request` POST.
    Result<std::string> fetch(const std::string& url, const std::string& request);

    const bool crl_;
    const bool ocsp_;
    const std::vector<RevocationList> lists_;
    Cache<bool> verdicts_;                // by the certificate's hash
    Cache<Result<std::string>> fetched_;  // by URL: CRLs, and failures
};

}  // namespace zabd::tls
