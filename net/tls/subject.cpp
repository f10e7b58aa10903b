#include "net/tls/subject.hpp"

#include "base/text.hpp"
#include "net/tls/openssl.hpp"

#include <openssl/objects.h>

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <string_view>
#include <utility>

namespace zabd::tls {
namespace {

enum class Notation { kJava17, kJava25, kOpenSsl };

// All that Java has keywords for. It writes any other type as numbers, with the value's encoding in hexadecimal digits.
constexpr int kWithKeyword[] = {NID_commonName,          NID_countryName,      NID_localityName,
                                NID_stateOrProvinceName, NID_organizationName, NID_organizationalUnitName,
                                NID_streetAddress,       NID_domainComponent,  NID_userId};
// Likewise for the types of values.
constexpr int kTextTypes[] = {V_ASN1_PRINTABLESTRING, V_ASN1_T61STRING, V_ASN1_IA5STRING,
                              V_ASN1_GENERALSTRING,   V_ASN1_BMPSTRING, V_ASN1_UTF8STRING};
constexpr std::string_view kReplacementCharacter = "\xef\xbf\xbd";  // U+FFFD

// --- values ----------------------------------------------------------------------------------------------------------

std::string hex_of(const ASN1_STRING* value) {
    unsigned char* bytes = nullptr;
    ASN1_TYPE any{};
    any.type = ::ASN1_STRING_type(value);
    any.value.asn1_string = const_cast<ASN1_STRING*>(value);  // NOLINT: only read
    const int encoded = ::i2d_ASN1_TYPE(&any, &bytes);
    auto text = "#" + hex_of_bytes(std::string(bytes, bytes + std::max(encoded, 0)));
    ::OPENSSL_free(bytes);
    return text;
}

/// In UTF-8, from the encoding of the value's type.
std::string decoded(const ASN1_STRING* value) {
    unsigned char* bytes = nullptr;
    const int size = ::ASN1_STRING_to_UTF8(&bytes, value);
    if (size < 0) return std::string(bytes_of(value));
    std::string text(bytes, bytes + size);
    ::OPENSSL_free(bytes);
    return text;
}

/// Decodes UTF-8 as Java does: each malformed sequence becomes one U+FFFD.
std::string lossy_utf8(std::string_view bytes) {
    std::string text;
    const auto byte = [&](std::size_t at) { return static_cast<unsigned char>(at < bytes.size() ? bytes[at] : 0); };
    while (!bytes.empty()) {
        const int first = byte(0);
        const std::size_t wanted = first < 0x80                   ? 1
                                   : first < 0xc2 || first > 0xf4 ? 0
                                   : first < 0xe0                 ? 2
                                   : first < 0xf0                 ? 3
                                                                  : 4;
        const bool in_range = !(first == 0xe0 && byte(1) < 0xa0) && !(first == 0xf0 && byte(1) < 0x90) &&
                              !(first == 0xf4 && byte(1) > 0x8f);
        std::size_t size = 1;
        while (in_range && size < wanted && (byte(size) & 0xc0) == 0x80) ++size;
        const bool surrogate = first == 0xed && byte(1) >= 0xa0;
        text += size == wanted && !surrogate ? bytes.substr(0, size) : kReplacementCharacter;
        bytes.remove_prefix(size);
    }
    return text;
}

std::string escaped_as_in_java(std::string_view text) {
    constexpr std::string_view kSigns = ",=+<>#;\"\\", kBlanks = " \r";
    const auto first = text.find_first_not_of(kBlanks), last = text.find_last_not_of(kBlanks);
    std::string escaped;
    for (std::size_t at = 0; at < text.size(); ++at) {
        const bool null = text[at] == '\0';
        if (null || at < first || at > last || kSigns.contains(text[at])) escaped += '\\';
        escaped += null ? "00" : text.substr(at, 1);
    }
    return escaped;
}

std::string printed_by_openssl(const ASN1_STRING* value) {
    const Bio out(::BIO_new(::BIO_s_mem()));
    ::ASN1_STRING_print_ex(out.get(), value, ASN1_STRFLGS_RFC2253 & ~static_cast<unsigned long>(ASN1_STRFLGS_ESC_MSB));
    return content_of(out.get());
}

std::string text_of(const ASN1_STRING* value, Notation notation) {
    if (notation == Notation::kOpenSsl) return printed_by_openssl(value);
    if (std::ranges::find(kTextTypes, ::ASN1_STRING_type(value)) == std::end(kTextTypes)) return hex_of(value);
    return escaped_as_in_java(notation == Notation::kJava17 ? lossy_utf8(bytes_of(value)) : decoded(value));
}

// --- names -----------------------------------------------------------------------------------------------------------

std::string part_of(const X509_NAME_ENTRY* entry, Notation notation) {
    const auto* type = ::X509_NAME_ENTRY_get_object(entry);
    const auto* value = ::X509_NAME_ENTRY_get_data(entry);
    const int nid = ::OBJ_obj2nid(type);
    if (nid == NID_streetAddress) return "STREET=" + text_of(value, notation);
    if (std::ranges::find(kWithKeyword, nid) != std::end(kWithKeyword))
        return std::string(::OBJ_nid2sn(nid)) + '=' + text_of(value, notation);
    char numbers[128];
    ::OBJ_obj2txt(numbers, sizeof numbers, type, 1);
    return std::string(numbers) + '=' + hex_of(value);
}

/// The last set of entries comes first. Within a set, only OpenSSL reverses the order.
std::string spelled(const X509_NAME* name, Notation notation) {
    std::vector<std::string> sets;
    int set = -1;
    for (int i = 0; i < ::X509_NAME_entry_count(name); ++i) {
        const auto* entry = ::X509_NAME_get_entry(name, i);
        auto part = part_of(entry, notation);
        if (std::exchange(set, ::X509_NAME_ENTRY_set(entry)) != ::X509_NAME_ENTRY_set(entry)) {
            sets.push_back(std::move(part));
        } else if (notation == Notation::kOpenSsl) {
            sets.back().insert(0, part + '+');
        } else {
            sets.back() += '+' + part;
        }
    }
    std::string text;
    for (auto one = sets.rbegin(); one != sets.rend(); ++one) text.append(text.empty() ? "" : ",").append(*one);
    return text;
}

}  // namespace

std::vector<std::string> spellings_of_subject(const x509_st* certificate) {
    std::vector<std::string> spellings;
    for (const auto notation : {Notation::kJava17, Notation::kJava25, Notation::kOpenSsl}) {
        auto text = spelled(::X509_get_subject_name(certificate), notation);
        if (std::ranges::find(spellings, text) != spellings.end()) continue;
        const bool first = notation == Notation::kJava25 && spellings.front().contains(kReplacementCharacter);
        spellings.insert(first ? spellings.begin() : spellings.end(), std::move(text));
    }
    return spellings;
}

std::string subject_of(const x509_st* certificate) { return std::move(spellings_of_subject(certificate).front()); }

}  // namespace zabd::tls
