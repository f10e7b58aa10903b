#include "net/tls/authority.hpp"

#include "base/host_port.hpp"
#include "net/tls/certificate.hpp"
#include "net/tls/identity.hpp"
#include "net/tls/key_age.hpp"
#include "net/tls/store_contents.hpp"
#include "net/tls/stored_lists.hpp"
#include "net/tls/stores.hpp"
#include "net/tls/subject.hpp"

#include <openssl/bn.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

namespace zabd::tls {
namespace {

using Extensions = std::vector<std::pair<int, std::string>>;  // as in OpenSSL's x509v3_config(5)

std::string pem_written_by(auto write, auto... arguments) {
    const Bio text(::BIO_new(::BIO_s_mem()));
    write(text.get(), arguments...);
    return content_of(text.get());
}

std::string pem_of(const Certificate& one) { return pem_written_by(::PEM_write_bio_X509, one.get()); }

std::string pem_of(const Key& key) {
    return pem_written_by(::PEM_write_bio_PrivateKey, key.get(), nullptr, nullptr, 0, nullptr, nullptr);
}

Identity new_holder() { return {Key(::EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256")), {}, {}}; }

Result<Identity> first_identity(std::string_view key_store) {
    auto contents = ZABD_TRY(parse_store(key_store, {}));
    if (contents.keys.empty() || contents.certificates.empty())
        return failure(ErrorKind::kBadConfig, "lacks its key or its certificate");
    Identity identity{std::move(contents.keys.front()), std::move(contents.certificates.front()), {}};
    if (::X509_check_private_key(identity.certificate.get(), identity.key.get()) != 1)
        return failure(ErrorKind::kBadConfig, "its first certificate is not that of its key: " + openssl_error());
    std::move(contents.certificates.begin() + 1, contents.certificates.end(), std::back_inserter(identity.chain));
    return identity;
}

IssuedCertificate described(const Certificate& certificate) {
    IssuedCertificate one{facts_of(certificate.get()), pem_of(certificate), {}};
    const Owned<GENERAL_NAMES, GENERAL_NAMES_free> names(
        static_cast<GENERAL_NAMES*>(::X509_get_ext_d2i(certificate.get(), NID_subject_alt_name, nullptr, nullptr)));
    for (int i = 0; i < sk_GENERAL_NAME_num(names.get()); ++i)
        if (const auto* name = sk_GENERAL_NAME_value(names.get(), i); name->type == GEN_DNS)
            one.dns_names.emplace(bytes_of(name->d.dNSName));
    return one;
}

std::string explained(X509_STORE_CTX* check) {
    const int error = ::X509_STORE_CTX_get_error(check);
    const auto* certificate = ::X509_STORE_CTX_get_current_cert(check);
    const auto subject = certificate == nullptr ? "a certificate" : subject_of(certificate);
    if (error == X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT)
        return "the CA " + subject + " lacks its root. Append the certificates of its issuers, up to the root";
    return subject + ": " + ::X509_verify_cert_error_string(error);
}

std::string refusal_for(int purpose, const Identity& identity, const StoreContents& trusted, Rigour rigour,
                        const std::string& host) {
    const Owned<X509_STORE, X509_STORE_free> store(::X509_STORE_new());
    for (const auto& one : trusted.trusted) ::X509_STORE_add_cert(store.get(), one.get());
    const Chain sent(sk_X509_new_null());
    for (const auto& one : identity.chain) sk_X509_push(sent.get(), shared(one).release());
    const Owned<X509_STORE_CTX, X509_STORE_CTX_free> check(::X509_STORE_CTX_new());
    if (::X509_STORE_CTX_init(check.get(), store.get(), identity.certificate.get(), sent.get()) != 1)
        return openssl_error();
    auto* rules = ::X509_STORE_CTX_get0_param(check.get());
    const bool is_standard = rigour == Rigour::kStandard;
    ::X509_VERIFY_PARAM_set_flags(rules, is_standard ? X509_V_FLAG_X509_STRICT : X509_V_FLAG_PARTIAL_CHAIN);
    if (rigour == Rigour::kIssuer) {
        ::X509_VERIFY_PARAM_set_flags(rules, X509_V_FLAG_NO_CHECK_TIME);
    } else {
        ::X509_STORE_CTX_set_purpose(check.get(), purpose);
    }
    if (is_standard) {
        ::X509_VERIFY_PARAM_set_auth_level(rules, 2);
        ::X509_VERIFY_PARAM_set_hostflags(rules, X509_CHECK_FLAG_NEVER_CHECK_SUBJECT);
        if (!host.empty() && !is_ip_address(host)) ::X509_VERIFY_PARAM_set1_host(rules, host.c_str(), 0);
    }
    const bool passed = ::X509_verify_cert(check.get()) == 1;
    ::ERR_clear_error();
    return passed ? "" : explained(check.get());
}

bool describe_subject(X509* certificate, const CertificateRequest& request, const Key& key) {
    constexpr int kSerialBits = 159;
    const Owned<BIGNUM, BN_free> serial(::BN_new());
    const auto name = request.name.substr(0, ub_common_name);
    const auto days = static_cast<int>(request.lifetime.count());
    return ::X509_set_version(certificate, X509_VERSION_3) == 1 && ::X509_set_pubkey(certificate, key.get()) == 1 &&
           ::BN_rand(serial.get(), kSerialBits, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY) == 1 &&
           ::BN_to_ASN1_INTEGER(serial.get(), ::X509_get_serialNumber(certificate)) != nullptr &&
           ::X509_time_adj_ex(::X509_getm_notBefore(certificate), -int{kBackdating.count()}, 0, nullptr) != nullptr &&
           ::X509_time_adj_ex(::X509_getm_notAfter(certificate), days, 0, nullptr) != nullptr &&
           ::X509_NAME_add_entry_by_NID(::X509_get_subject_name(certificate), NID_commonName, MBSTRING_UTF8,
                                        reinterpret_cast<const unsigned char*>(name.c_str()), -1, -1, 0) == 1;
}

bool sign_certificate(X509* certificate, const Identity& issuer, Extensions extensions) {
    X509* parent = issuer.certificate.get();
    if (::X509_set_issuer_name(certificate, ::X509_get_subject_name(parent)) != 1) return false;
    if (expiry_of(certificate) > issuer.expiry() &&
        ::X509_set1_notAfter(certificate, ::X509_get0_notAfter(parent)) != 1)
        return false;
    X509V3_CTX context{};
    ::X509V3_set_ctx(&context, parent, certificate, nullptr, nullptr, 0);
    extensions.emplace_back(NID_subject_key_identifier, "hash");
    if (parent != certificate) extensions.emplace_back(NID_authority_key_identifier, "keyid,issuer");
    for (const auto& [id, value] : extensions) {
        const Owned<X509_EXTENSION, X509_EXTENSION_free> one(
            ::X509V3_EXT_nconf_nid(nullptr, &context, id, value.c_str()));
        if (!one || ::X509_add_ext(certificate, one.get(), -1) != 1) return false;
    }
    return ::X509_sign(certificate, issuer.key.get(), nullptr) > 0;  // with the default digest of the key's type
}

/// Without an issuer, the certificate is self-signed. `holder` has a certificate unless its key is new.
Result<Identity> certify(Identity holder, const CertificateRequest& request, const Identity* issuer,
                         Extensions extensions) {
    const auto key_made = holder.certificate ? key_made_at(holder.certificate.get())
                                             : floor<std::chrono::seconds>(std::chrono::system_clock::now());
    Identity made{std::move(holder.key), Certificate(::X509_new()), {}};
    if (made.key && describe_subject(made.certificate.get(), request, made.key) &&
        (issuer == nullptr || set_key_made_at(made.certificate.get(), key_made)) &&
        sign_certificate(made.certificate.get(), issuer != nullptr ? *issuer : made, std::move(extensions)))
        return made;
    return failure(ErrorKind::kIo, "cannot issue a certificate for " + request.name + ": " + openssl_error());
}

}  // namespace

Result<Authority::Texts> Authority::create(const std::string& name, std::chrono::days lifetime) {
    const Extensions extensions{{NID_basic_constraints, "critical,CA:true"},
                                {NID_key_usage, "critical,keyCertSign,cRLSign"}};
    const auto root = ZABD_TRY(certify(new_holder(), {.name = name, .lifetime = lifetime}, nullptr, extensions));
    return Texts{pem_of(root.key), pem_of(root.certificate)};
}

Result<Authority> Authority::load(const Store& store) {
    auto identities = ZABD_TRY(load_identities(store));
    auto& newest = *std::ranges::max_element(identities, {}, &Identity::expiry);
    if (::X509_check_ca(newest.certificate.get()) == 0)
        return failure(ErrorKind::kBadConfig, store.location.string() + ": is not the certificate of a CA");
    if (!is_valid_now(newest.certificate.get()))
        return failure(ErrorKind::kBadConfig, store.location.string() + ": has expired, or is not valid yet");
    return Authority(std::make_shared<Identity>(std::move(newest)));
}

Result<std::string> Authority::issue(const CertificateRequest& request, std::string_view former) const {
    Extensions extensions{{NID_basic_constraints, "critical,CA:false"},
                          {NID_key_usage, "critical,digitalSignature"},
                          {NID_ext_key_usage, request.is_host ? "serverAuth,clientAuth" : "clientAuth"}};
    auto names = (is_ip_address(request.name) ? "IP:" : "DNS:") + request.name;
    for (const auto& alias : request.aliases) names += ",DNS:" + alias;
    if (request.is_host) extensions.emplace_back(NID_subject_alt_name, names);
    auto holder = ZABD_TRY(former.empty() ? new_holder() : first_identity(former));
    const auto made = ZABD_TRY(certify(std::move(holder), request, identity_.get(), std::move(extensions)));
    auto text = pem_of(made.key) + pem_of(made.certificate);
    if (!is_root(identity_->certificate.get())) text += pem_of(identity_->certificate);
    for (const auto& above : identity_->chain) text += pem_of(above);
    return text;
}

Result<std::string> certificates_of(const Store& trust_store) {
    const auto trusted = ZABD_TRY(load_trusted(trust_store));
    std::string text;
    for (const auto& one : trusted.certificates) text += pem_of(one);
    return text;
}

Result<std::string> revocation_lists_in(std::string_view bytes, std::string_view authorities) {
    StoreContents contents;
    if (auto binary = from_der<X509_CRL, X509_CRL_free>(::d2i_X509_CRL, bytes)) {
        contents.revocations.push_back(std::move(binary));
    } else if (bytes.contains("X509 CRL")) {
        contents = ZABD_TRY(parse_store(bytes, {}));
    }
    const auto signers = ZABD_TRY(parse_store(authorities, {}));
    if (StoredLists(contents.revocations, signers.trusted).unknown_issuer())
        return failure(ErrorKind::kBadConfig, "has a CRL that none of the trusted CAs has signed");
    std::string text;
    for (const auto& list : contents.revocations) text += pem_written_by(::PEM_write_bio_X509_CRL, list.get());
    return text;
}

Result<IssuedCertificate> certificate_in(std::string_view key_store) {
    const auto identity = ZABD_TRY(first_identity(key_store));
    return described(identity.certificate);
}

Result<std::vector<IssuedCertificate>> certificates_in(std::string_view text) {
    const auto contents = ZABD_TRY(parse_store(text, {}));
    std::vector<IssuedCertificate> all;
    std::ranges::transform(contents.certificates, std::back_inserter(all), described);
    return all;
}

std::string refusal_of(std::string_view key_store, std::string_view trust_store, Rigour rigour,
                       const std::string& host) {
    const auto identity = first_identity(key_store);
    const auto trusted = parse_store(trust_store, {});
    if (!identity || !trusted) return (identity ? trusted.error() : identity.error()).where;
    auto why = refusal_for(X509_PURPOSE_SSL_CLIENT, *identity, *trusted, rigour, host);
    if (!why.empty() || host.empty()) return why;
    if (!is_for_host(identity->certificate.get(), host)) return "it is not for the host " + host;
    return refusal_for(X509_PURPOSE_SSL_SERVER, *identity, *trusted, rigour, host);
}

bool is_listed_in_crl(std::string_view key_store, std::string_view trust_store) {
    const auto identity = first_identity(key_store);
    const auto trusted = parse_store(trust_store, {});
    if (!identity || !trusted) return false;
    return StoredLists(trusted->revocations, trusted->trusted).find_revoked({&identity->certificate, 1}) != nullptr;
}

}  // namespace zabd::tls
