#include "tls/identity.hpp"

#include "base/assert.hpp"
#include "tls/certificate.hpp"

#include <openssl/x509v3.h>

#include <algorithm>
#include <tuple>

namespace zabd::tls {
namespace {

/// Greater is better.
std::tuple<bool, bool, bool> rank_of(X509* certificate, Use use) {
    const int purpose = use == Use::kAsServer ? X509_PURPOSE_SSL_SERVER : X509_PURPOSE_SSL_CLIENT;
    return {::X509_check_purpose(certificate, purpose, 0) == 1, is_valid_now(certificate),
            ::X509_check_ca(certificate) == 0};
}

}  // namespace

std::chrono::sys_seconds Identity::end() const { return end_of(certificate.get()); }

std::vector<const Identity*> best_identities(std::span<const Identity> all, Use use) {
    ZABD_ASSERT(!all.empty());
    std::vector<const Identity*> best;
    std::tuple<bool, bool, bool> rank_best;
    for (const auto& identity : all) {
        const auto rank = rank_of(identity.certificate.get(), use);
        if (rank < rank_best) continue;
        if (rank > rank_best) best.clear();
        rank_best = rank;
        best.push_back(&identity);
    }
    std::ranges::sort(best, {}, &Identity::end);
    return best;
}

}  // namespace zabd::tls
