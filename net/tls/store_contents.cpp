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
    if (!read_all(text, password, ::PEM_read_bio_X509_AUX, contents.certificates))
        return failure(ErrorKind::kBadConfig, "has a PEM block that is corrupt or truncated");
    // A truncated CRL must not be mistaken for the absence of one.
    if (!read_all(text, password, ::PEM_read_bio_X509_CRL, contents.revocations))
        return failure(ErrorKind::kBadConfig, "has a PEM block that is corrupt or truncated: a CRL");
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

/// OpenSSL skips whatever is not a well-formed PEM block, and the operator would believe that the CRL is in force.
Result<void> check_no_list_is_skipped(std::string_view bytes, const StoreContents& contents) {
    constexpr std::string_view kMarkerEnd = "CRL-----";            // of the BEGIN and the END line
    constexpr std::string_view kLongLengths = "\x81\x82\x83\x84";  // how DER begins a length above 127
    std::size_t markers = 0;
    for (auto at = bytes.find(kMarkerEnd); at != bytes.npos; at = bytes.find(kMarkerEnd, at + 1)) ++markers;
    if (markers > 2 * contents.revocations.size()) {
        return failure(ErrorKind::kBadConfig,
                       "has a CRL that cannot be read. Only a PEM file can hold one, and the lines -----BEGIN X509 "
                       "CRL----- and -----END X509 CRL----- must stand alone, without indentation");
    }
    for (auto at = bytes.find(kDerSequence); at != bytes.npos && at + 1 < bytes.size();
         at = bytes.find(kDerSequence, at + 1)) {
        if (kLongLengths.contains(bytes[at + 1]) && from_der<X509_CRL, X509_CRL_free>(::d2i_X509_CRL, bytes.substr(at)))
            return failure(ErrorKind::kBadConfig, "has a CRL in DER. Convert it with openssl crl -inform DER");
    }
    return {};
}

}  // namespace

Result<StoreContents> parse_store(std::string_view bytes, const std::string& password) {
    ::ERR_clear_error();
    auto contents = parse_any_format(bytes, password);
    if (const auto whole = contents ? check_no_list_is_skipped(bytes, *contents) : Result<void>(); !whole)
        contents = std::unexpected(whole.error());
    ::ERR_clear_error();  // OpenSSL reports the end of PEM input as an error
    return contents;
}

}  // namespace zabd::tls
