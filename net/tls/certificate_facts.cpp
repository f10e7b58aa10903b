#include "net/tls/certificate_facts.hpp"

#include "base/assert.hpp"
#include "base/text.hpp"
#include "net/tls/certificate.hpp"
#include "net/tls/key_age.hpp"
#include "net/tls/subject.hpp"

#include <openssl/sha.h>

namespace zabd::tls {
namespace {

WallTime wall_time_of(std::chrono::sys_seconds time) {
    return WallTime{std::chrono::milliseconds(time.time_since_epoch()).count()};
}

std::string fingerprint_of_key(const X509* certificate) {
    unsigned char* key = nullptr;
    const int size = ::i2d_X509_PUBKEY(::X509_get_X509_PUBKEY(certificate), &key);
    ZABD_ASSERT(size > 0);  // it encodes what was decoded
    std::string hash(SHA256_DIGEST_LENGTH, '\0');
    ::SHA256(key, static_cast<std::size_t>(size), reinterpret_cast<unsigned char*>(hash.data()));
    OPENSSL_free(key);
    return hex_of_bytes(hash);
}

}  // namespace

CertificateFacts facts_of(const X509* certificate) {
    return {fingerprint_of_key(certificate), subject_of(certificate), wall_time_of(key_made_at(certificate)),
            wall_time_of(expiry_of(certificate))};
}

}  // namespace zabd::tls
