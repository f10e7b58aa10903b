// Any bytes as a JKS store: its contents, or an error. And as a certificate, whose subject is spelled.
#include "base/assert.hpp"
#include "net/tls/store_contents.hpp"
#include "net/tls/subject.hpp"

#include <cstddef>
#include <cstdint>
#include <string_view>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace zabd;
    const std::string_view bytes(reinterpret_cast<const char*>(data), size);
    // Only our own reader: the other forms are OpenSSL's, and name how many rounds of hashing their passwords take.
    if (const auto contents = tls::parse_jks(bytes, "secret")) {
        for (const auto& key : contents->keys) ZABD_ASSERT(key != nullptr);
        for (const auto& certificate : contents->trusted) ZABD_ASSERT(certificate != nullptr);
    } else {
        ZABD_ASSERT(contents.error().code == ErrorKind::kBadConfig);
    }
    if (const auto certificate = tls::from_der<X509, X509_free>(::d2i_X509, bytes))
        ZABD_ASSERT(!tls::spellings_of_subject(certificate.get()).empty());
    return 0;
}
