#include "net/tls/identity.hpp"

#include "base/assert.hpp"
#include "net/tls/certificate.hpp"
#include "net/tls/subject.hpp"

#include <openssl/x509v3.h>

#include <algorithm>
#include <optional>
#include <tuple>
#include <utility>

namespace zabd::tls {
namespace {

/// Greater is better.
std::tuple<bool, bool, bool> rank_of(X509* certificate, Use use) {
    const int purpose = use == Use::kAsServer ? X509_PURPOSE_SSL_SERVER : X509_PURPOSE_SSL_CLIENT;
    return {::X509_check_purpose(certificate, purpose, 0) == 1, is_valid_now(certificate),
            ::X509_check_ca(certificate) == 0};
}

/// `path` leads from the identity's certificate to the one whose issuers are looked for.
ChainExpiry expiry_above(std::vector<X509*>& path, std::span<const Certificate> trusted,
                         std::span<const Certificate> sent) {
    auto* certificate = path.back();
    ChainExpiry own{expiry_of(certificate), path.size() == 1 ? std::string() : subject_of(certificate)};
    if (is_signed_by(certificate, certificate)) return own;
    std::optional<ChainExpiry> latest;
    const auto follow = [&](const Certificate& issuer, std::span<const Certificate> further) {
        if (std::ranges::count(path, issuer.get()) != 0 || !is_signed_by(certificate, issuer.get())) return;
        path.push_back(issuer.get());
        if (auto end = expiry_above(path, trusted, further); !latest || end.time > latest->time)
            latest = std::move(end);
        path.pop_back();
    };
    for (const auto& issuer : trusted) follow(issuer, {});
    if (!latest)
        for (const auto& issuer : sent) follow(issuer, sent);
    return latest && latest->time < own.time ? *latest : own;
}

}  // namespace

ChainExpiry expiry_of_chain(const Identity& identity, std::span<const Certificate> trusted) {
    std::vector path{identity.certificate.get()};
    return expiry_above(path, trusted, identity.chain);
}

std::chrono::sys_seconds Identity::expiry() const { return expiry_of(certificate.get()); }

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
    std::ranges::sort(best, {}, &Identity::expiry);
    return best;
}

}  // namespace zabd::tls
