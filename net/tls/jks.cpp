// JKS, the form that Java's keytool wrote up to version 8. No C or C++ library of Debian reads it.
//
//   file         magic (4), version 1 or 2 (4), count (4), entries, SHA-1(password, a fixed text, all bytes before)
//   entry        kind (4), alias (2 + n), time (8); then for a key: the key (4 + n), count (4), certificates;
//                for a trusted entry: one certificate
//   certificate  in version 2 its type (2 + n); DER (4 + n)
//   key          DER EncryptedPrivateKeyInfo, whose data are: salt (20), PKCS8 XOR a pad, SHA-1(password, PKCS8).
//                Each 20 bytes of the pad are SHA-1(password, the 20 before), beginning with the salt.
//
// Numbers are big-endian, and so is the password, in UTF-16.
#include "net/tls/store_contents.hpp"

#include <openssl/pkcs12.h>
#include <openssl/sha.h>

#include <cstddef>
#include <cstdint>
#include <utility>

namespace zabd::tls {
namespace {

constexpr std::uint64_t kKeyEntry = 1;
constexpr std::uint64_t kTrustedEntry = 2;
constexpr std::size_t kHashBytes = SHA_DIGEST_LENGTH;
constexpr const char* kFixedText = "Mighty Aphrodite";

/// Remembers its first failure, and reads nothing from then on.
class JksReader {
public:
    explicit JksReader(std::string_view bytes) : rest_(bytes) {}

    [[nodiscard]] bool failed() const { return failed_; }
    [[nodiscard]] std::size_t bytes_left() const { return rest_.size(); }
    void fail() {
        failed_ = true;
        rest_ = {};
    }

    std::string_view take(std::size_t bytes) {
        if (bytes > rest_.size()) {
            fail();
            return {};
        }
        return std::exchange(rest_, rest_.substr(bytes)).substr(0, bytes);
    }
    std::uint64_t number(std::size_t bytes) {
        std::uint64_t value = 0;
        for (const char byte : take(bytes)) value = value << 8 | static_cast<unsigned char>(byte);
        return value;
    }
    std::string_view counted(std::size_t length_bytes) { return take(number(length_bytes)); }

private:
    std::string_view rest_;
    bool failed_ = false;
};

std::string utf16_of(const std::string& password) {
    int size = 0;
    auto* bytes = ::OPENSSL_utf82uni(password.c_str(), static_cast<int>(password.size()), nullptr, &size);
    if (bytes == nullptr) return {};
    std::string text(reinterpret_cast<const char*>(bytes), static_cast<std::size_t>(size) - 2);  // without its null
    OPENSSL_free(bytes);
    return text;
}

std::string sha1_of(std::string first, std::string_view second) {
    std::string hash(kHashBytes, '\0');
    first += second;
    ::EVP_Digest(first.data(), first.size(), reinterpret_cast<unsigned char*>(hash.data()), nullptr, ::EVP_sha1(),
                 nullptr);
    return hash;
}

/// Returns null if the password is wrong.
Key decrypted_key(std::string_view der, const std::string& password) {
    const auto info = from_der<X509_SIG, X509_SIG_free>(::d2i_X509_SIG, der);
    if (!info) return {};
    const ASN1_OCTET_STRING* data = nullptr;
    ::X509_SIG_get0(info.get(), nullptr, &data);
    const auto sealed = bytes_of(data);
    if (sealed.size() < 2 * kHashBytes) return {};
    std::string pad(sealed.substr(0, kHashBytes));
    std::string key(sealed.substr(kHashBytes, sealed.size() - 2 * kHashBytes));
    for (std::size_t at = 0; at < key.size(); ++at) {
        if (at % kHashBytes == 0) pad = sha1_of(password, pad);
        key[at] = static_cast<char>(key[at] ^ pad[at % kHashBytes]);
    }
    if (!sealed.ends_with(sha1_of(password, key))) return {};
    return from_der<EVP_PKEY, EVP_PKEY_free>(::d2i_AutoPrivateKey, key);
}

void read_certificate(JksReader& in, std::uint64_t version, std::vector<Certificate>& list) {
    if (version == 2) in.counted(2);
    if (!list.emplace_back(from_der<X509, X509_free>(::d2i_X509, in.counted(4)))) in.fail();
}

void read_entry(JksReader& in, std::uint64_t version, const std::string& password, StoreContents& contents) {
    const auto kind = in.number(4);
    in.counted(2);
    in.take(8);
    if (kind == kTrustedEntry) return read_certificate(in, version, contents.trusted);
    if (kind != kKeyEntry) return in.fail();
    if (auto key = decrypted_key(in.counted(4), password)) contents.keys.push_back(std::move(key));
    for (auto left = in.number(4); left > 0 && !in.failed(); --left)
        read_certificate(in, version, contents.certificates);
}

}  // namespace

Result<StoreContents> parse_jks(std::string_view bytes, const std::string& password) {
    const auto wide_password = utf16_of(password);
    JksReader in(bytes);
    in.take(4);
    const auto version = in.number(4);
    if (version != 1 && version != 2) in.fail();
    StoreContents contents;
    for (auto left = in.number(4); left > 0 && !in.failed(); --left) read_entry(in, version, wide_password, contents);
    const auto covered = bytes.substr(0, bytes.size() - in.bytes_left());
    const auto hash = in.take(kHashBytes);
    if (in.failed()) return failure(ErrorKind::kBadConfig, "cannot be read as JKS: it is corrupt or truncated");
    if (hash != sha1_of(wide_password + kFixedText, covered))
        return failure(ErrorKind::kBadConfig, "its password is wrong, or it is corrupt");
    return contents;
}

}  // namespace zabd::tls
