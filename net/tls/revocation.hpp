// The strict check of revocation, with OCSP and CRLs. It comes on top of stored_lists.hpp.
//
// With `ocsp`, the certificate's OCSP responder is asked first. With `crl`, the fallback is the issuer's CRL in the
// trust store, and then the certificate's distribution points. Both use plain HTTP, because responses are signed. The
// check fails closed: a certificate of unknown status is rejected.
//
// Time      A request blocks its thread for up to about two seconds. A verdict is cached for five minutes. Downloads
//           and their failures are cached for ten seconds, so that a reconnect storm causes only one request.
// Threads   Thread-safe.
#pragma once

#include "base/result.hpp"
#include "net/tls/openssl.hpp"
#include "net/tls/options.hpp"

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
    /// A map whose entries expire.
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
