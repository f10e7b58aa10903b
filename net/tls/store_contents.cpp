#include "net/tls/store_contents.hpp"

#include "base/plain_text.hpp"

#include <openssl/err.h>
#include <openssl/pem.h>

#include <utility>

namespace zabd::tls {
namespace {

constexpr std::string_view kJksMagic = "\xfe\xed\xfe\xed";
constexpr std::string_view kJceksMagic = "\xce\xce\xce\xce";
constexpr char kDerSequence = 0x30;

/// Without this callback, OpenSSL would prompt on the terminal.
int password_callback(char* buffer, int size, int, void* password) {
    const std::string_view text = *static_cast<const std::string*>(password);
    return static_cast<int>(text.copy(buffer, static_cast<std::size_t>(size)));
}

/// `read` is one of OpenSSL's functions, which skip the blocks of other kinds. False: it stopped before the end.
template <class Object>
bool read_all(std::string_view text, std::string password, auto read, std::vector<Object>& objects) {
    const auto bytes = memory_bio(text);
    while (Object one{read(bytes.get(), nullptr, password_callback, &password)}) objects.push_back(std::move(one));
    return ERR_GET_REASON(::ERR_peek_last_error()) == PEM_R_NO_START_LINE;
}

Result<StoreContents> parse_pem(std::string_view text, const std::string& password) {
    StoreContents contents;
    read_all(text, password, ::PEM_read_bio_PrivateKey, contents.keys);
    // A truncated CRL must not be mistaken for the absence of one.
    if (!read_all(text, password, ::PEM_read_bio_X509_AUX, contents.certificates) ||
        !read_all(text, password, ::PEM_read_bio_X509_CRL, contents.revocations))
        return failure(ErrorKind::kBadConfig, "has a PEM block that is corrupt or truncated");
    for (const auto& certificate : contents.certificates) contents.trusted.push_back(shared(certificate));
    return contents;
}

Result<StoreContents> parse_any_format(std::string_view bytes, const std::string& password) {
    if (bytes.starts_with(kJksMagic)) return parse_jks(bytes, password);
    if (bytes.starts_with(kDerSequence)) return parse_pkcs12(bytes, password);
    if (bytes.starts_with(kJceksMagic))
        return failure(
            ErrorKind::kBadConfig,
            "is in the unsupported format JCEKS. Convert it with keytool -importkeystore -deststoretype PKCS12");
    const auto text = plain_text(bytes);
    return text ? parse_pem(*text, password) : failure(ErrorKind::kBadConfig, text.error().where);
}

}  // namespace

Result<StoreContents> parse_store(std::string_view bytes, const std::string& password) {
    ::ERR_clear_error();
    auto contents = parse_any_format(bytes, password);
    ::ERR_clear_error();  // OpenSSL reports the end of PEM input as an error
    return contents;
}

}  // namespace zabd::tls
