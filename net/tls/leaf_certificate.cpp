#include "net/tls/leaf_certificate.hpp"

#include "net/tls/certificate.hpp"
#include "net/tls/store_contents.hpp"

#include <openssl/pem.h>
#include <openssl/x509v3.h>

namespace zabd::tls {

Result<LeafCertificate> LeafCertificate::parse(std::string_view bytes) {
    const auto unusable = [](std::string why) { return failure(ErrorKind::kBadConfig, std::move(why)); };
    auto store = parse_store(bytes, "");
    if (!store) return unusable(store.error().where + ". Name a PEM file with the certificate");
    auto& found = store->certificates;
    if (found.empty()) return unusable("has no certificate");
    std::erase_if(found,
                  [](const Certificate& one) { return (::X509_get_extension_flags(one.get()) & EXFLAG_CA) != 0; });
    if (found.empty()) return unusable("has only the certificate of a CA, and none of a client");
    if (found.size() > 1) return unusable("has the certificates of several holders. Name a file with one");
    auto* leaf = found.front().get();
    const Bio pem(::BIO_new(::BIO_s_mem()));
    if (::PEM_write_bio_X509(pem.get(), leaf) != 1) return unusable("cannot be read: " + openssl_error());
    return LeafCertificate{content_of(pem.get()), facts_of(leaf)};
}

bool LeafCertificate::is_for(const std::string& host) const {
    const auto store = parse_store(pem, "");
    return store && is_for_host(store->certificates.at(0).get(), host);
}

}  // namespace zabd::tls
