#include "net/tls/stored_lists.hpp"

#include "net/tls/certificate.hpp"

#include <openssl/err.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <utility>

namespace zabd::tls {
namespace {

bool has_signed(const X509* issuer, X509_CRL* list) {
    if (::X509_NAME_cmp(::X509_CRL_get_issuer(list), ::X509_get_subject_name(issuer)) != 0) return false;
    ::ERR_set_mark();  // as in is_signed_by()
    const bool verified = ::X509_CRL_verify(list, ::X509_get0_pubkey(issuer)) == 1;
    ::ERR_pop_to_mark();
    return verified;
}

bool is_on_hold(const X509_REVOKED* entry) {
    const Owned<ASN1_ENUMERATED, ASN1_ENUMERATED_free> reason(
        static_cast<ASN1_ENUMERATED*>(::X509_REVOKED_get_ext_d2i(entry, NID_crl_reason, nullptr, nullptr)));
    return reason && ::ASN1_ENUMERATED_get(reason.get()) == CRL_REASON_CERTIFICATE_HOLD;
}

std::string issuer_of(const X509_CRL* list) {
    const Bio text(::BIO_new(::BIO_s_mem()));
    ::X509_NAME_print_ex(text.get(), ::X509_CRL_get_issuer(list), 0, XN_FLAG_RFC2253);
    return content_of(text.get());
}

std::chrono::sys_seconds issued_at(const X509_CRL* list) { return time_of(::X509_CRL_get0_lastUpdate(list)); }

/// A delta CRL, or one for a part of the certificates, replaces no other.
bool is_complete(const X509_CRL* list) {
    return ::X509_CRL_get_ext_by_NID(list, NID_delta_crl, -1) < 0 &&
           ::X509_CRL_get_ext_by_NID(list, NID_issuing_distribution_point, -1) < 0;
}

/// An operator appends a new CRL to the old ones, so of two that were issued in the same second the later one counts.
bool replaces(const X509_CRL* list, const X509_CRL* other, bool comes_later) {
    return ::X509_CRL_cmp(list, other) == 0 && (is_complete(list) || !is_complete(other)) &&
           (comes_later ? issued_at(list) >= issued_at(other) : issued_at(list) > issued_at(other));
}

}  // namespace

StoredLists::StoredLists(std::span<const RevocationList> lists, std::span<const Certificate> authorities) {
    for (const auto& list : lists) {
        const auto signer =
            std::ranges::find_if(authorities, [&](const auto& one) { return has_signed(one.get(), list.get()); });
        lists_.push_back({shared(list), signer == authorities.end() ? nullptr : shared(*signer)});
        sk_X509_REVOKED_sort(::X509_CRL_get_REVOKED(list.get()));  // or the first look-up would, on any thread
    }
    for (auto& one : lists_) {
        one.is_newest = std::ranges::none_of(lists_, [&](const List& other) {
            return other.signer == one.signer && replaces(other.list.get(), one.list.get(), &other > &one);
        });
    }
    for (bool found = true; std::exchange(found, false);) {  // each round finds the CAs of one more level
        for (const auto& authority : authorities) {
            if (std::ranges::count(revoked_authorities_, authority) != 0 || !is_revoked(authority.get(), {})) continue;
            revoked_authorities_.push_back(shared(authority));
            found = true;
        }
    }
}

bool StoredLists::is_revoked(X509* certificate, std::span<const Certificate> chain) const {
    if (is_root(certificate)) return false;  // home-made CAs give its serial number to another certificate too
    const auto has_issued = [&](const Certificate& issuer) { return is_signed_by(certificate, issuer.get()); };
    const auto lists_it = [&](const List& one) {
        X509_REVOKED* entry = nullptr;
        if (::X509_CRL_get0_by_cert(one.list.get(), &entry, certificate) != 1) return false;
        if (!one.is_newest && is_on_hold(entry)) return false;
        if (one.signer) return has_issued(one.signer);
        return std::ranges::any_of(
            chain, [&](const auto& issuer) { return has_issued(issuer) && has_signed(issuer.get(), one.list.get()); });
    };
    return std::ranges::any_of(lists_, lists_it) || std::ranges::any_of(revoked_authorities_, has_issued);
}

X509* StoredLists::find_revoked(std::span<const Certificate> chain) const {
    const auto found = std::ranges::find_if(chain, [&](const auto& one) { return is_revoked(one.get(), chain); });
    return found == chain.end() ? nullptr : found->get();
}

std::optional<std::string> StoredLists::unknown_issuer() const {
    const auto found = std::ranges::find_if(lists_, [](const List& one) { return !one.signer; });
    return found == lists_.end() ? std::nullopt : std::optional(issuer_of(found->list.get()));
}

std::vector<ListExpiry> StoredLists::expiries() const {
    std::vector<ListExpiry> all;
    for (const auto& [list, signer, is_newest] : lists_) {
        const auto* next = ::X509_CRL_get0_nextUpdate(list.get());
        if (!is_newest || next == nullptr) continue;
        const auto time = time_of(next);
        const auto notice = std::clamp<std::chrono::seconds>((time - issued_at(list.get())) / 3, {}, kExpiryNotice);
        all.push_back({issuer_of(list.get()), time, time - notice});
    }
    std::ranges::sort(all, {}, &ListExpiry::time);
    return all;
}

}  // namespace zabd::tls
