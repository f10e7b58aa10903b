#include "net/tls/authority.hpp"

#include "base/host_port.hpp"
#include "net/tls/certificate.hpp"
#include "net/tls/identity.hpp"
#include "net/tls/store_contents.hpp"
#include "net/tls/stores.hpp"

#include <openssl/bn.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <algorithm>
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

Key generate_key() { return Key(::EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256")); }

Result<Identity> first_identity(std::string_view key_store) {
    auto contents = ZABD_TRY(parse_store(key_store, {}));
    if (contents.keys.empty() || contents.certificates.empty())
        return failure(ErrorKind::kBadConfig, "lacks its key or its certificate");
    return Identity{std::move(contents.keys.front()), std::move(contents.certificates.front()), {}};
}

bool describe_subject(X509* certificate, const CertificateRequest& request, const Key& key) {
    constexpr int kSerialBits = 159;
    const Owned<BIGNUM, BN_free> serial(::BN_new());
    const auto name = request.name.substr(0, ub_common_name);
    const auto days = static_cast<int>(request.lifetime.count());
    return ::X509_set_version(certificate, X509_VERSION_3) == 1 && ::X509_set_pubkey(certificate, key.get()) == 1 &&
           ::BN_rand(serial.get(), kSerialBits, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY) == 1 &&
           ::BN_to_ASN1_INTEGER(serial.get(), ::X509_get_serialNumber(certificate)) != nullptr &&
           ::X509_time_adj_ex(::X509_getm_notBefore(certificate), -1, 0, nullptr) != nullptr &&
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

/// Without an issuer, the certificate is self-signed.
Result<Identity> certify(Key key, const CertificateRequest& request, const Identity* issuer, Extensions extensions) {
    Identity made{std::move(key), Certificate(::X509_new()), {}};
    if (made.key && describe_subject(made.certificate.get(), request, made.key) &&
        sign_certificate(made.certificate.get(), issuer != nullptr ? *issuer : made, std::move(extensions)))
        return made;
    return failure(ErrorKind::kIo, "cannot issue a certificate for " + request.name + ": " + openssl_error());
}

}  // namespace

Result<Authority::Texts> Authority::create(const std::string& name, std::chrono::days lifetime) {
    const Extensions extensions{{NID_basic_constraints, "critical,CA:true"},
                                {NID_key_usage, "critical,keyCertSign,cRLSign"}};
    const auto root = ZABD_TRY(certify(generate_key(), {.name = name, .lifetime = lifetime}, nullptr, extensions));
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
    if (request.is_host)
        extensions.emplace_back(NID_subject_alt_name, (is_ip_address(request.name) ? "IP:" : "DNS:") + request.name);
    auto holder = ZABD_TRY(former.empty() ? Identity{generate_key(), {}, {}} : first_identity(former));
    const auto made = ZABD_TRY(certify(std::move(holder.key), request, identity_.get(), std::move(extensions)));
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

Result<IssuedCertificate> certificate_in(std::string_view key_store) {
    const auto identity = ZABD_TRY(first_identity(key_store));
    return IssuedCertificate{pem_written_by(::PEM_write_bio_PUBKEY, identity.key.get()), identity.expiry()};
}

}  // namespace zabd::tls
