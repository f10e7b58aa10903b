// PKCS12, bag by bag. OpenSSL's PKCS12_parse() returns only the first key, and not Java's mark of trusted certificates.
#include "base/system/bundled_modules.hpp"
#include "net/tls/store_contents.hpp"

#include <openssl/objects.h>
#include <openssl/pkcs12.h>
#include <openssl/provider.h>

#include <utility>

namespace zabd::tls {
namespace {

constexpr const char* kTrustedKeyUsage = "2.16.840.1.113894.746875.1.1";  // the attribute that is Java's mark

void free_safes(STACK_OF(PKCS7) * safes) { sk_PKCS7_pop_free(safes, PKCS7_free); }
void free_bags(STACK_OF(PKCS12_SAFEBAG) * bags) { sk_PKCS12_SAFEBAG_pop_free(bags, PKCS12_SAFEBAG_free); }

OSSL_PROVIDER* load_legacy_provider(OSSL_LIB_CTX* library) {
    if (const auto directory = bundled_modules(::OSSL_PROVIDER_load, "ossl-modules"))
        ::OSSL_PROVIDER_set_default_search_path(library, directory->c_str());
    return ::OSSL_PROVIDER_load(library, "legacy");
}

/// Java up to version 8 encrypts with RC2, which OpenSSL has in its "legacy" provider alone. That one gets a library
/// context of its own, so that TLS never uses it.
struct Decryption {
    Owned<OSSL_LIB_CTX, OSSL_LIB_CTX_free> library{::OSSL_LIB_CTX_new()};
    Owned<OSSL_PROVIDER, OSSL_PROVIDER_unload> usual{::OSSL_PROVIDER_load(library.get(), "default")};
    Owned<OSSL_PROVIDER, OSSL_PROVIDER_unload> legacy{load_legacy_provider(library.get())};
    const char* password = nullptr;
    int password_bytes = 0;
};

bool is_marked_trusted(const PKCS12_SAFEBAG* bag) {
    const Owned<ASN1_OBJECT, ASN1_OBJECT_free> mark(::OBJ_txt2obj(kTrustedKeyUsage, 1));
    return ::X509at_get_attr_by_OBJ(::PKCS12_SAFEBAG_get0_attrs(bag), mark.get(), -1) >= 0;
}

/// Returns null if the password is wrong.
Key key_in_bag(const PKCS12_SAFEBAG* bag, const Decryption& decryption) {
    if (const auto* plain = ::PKCS12_SAFEBAG_get0_p8inf(bag)) return Key(::EVP_PKCS82PKEY(plain));
    const Owned<PKCS8_PRIV_KEY_INFO, PKCS8_PRIV_KEY_INFO_free> opened(::PKCS12_decrypt_skey_ex(
        bag, decryption.password, decryption.password_bytes, decryption.library.get(), nullptr));
    return Key(opened ? ::EVP_PKCS82PKEY(opened.get()) : nullptr);
}

void add_bag(const PKCS12_SAFEBAG* bag, const Decryption& decryption, StoreContents& contents) {
    const int kind = ::PKCS12_SAFEBAG_get_nid(bag);
    if (kind == NID_keyBag || kind == NID_pkcs8ShroudedKeyBag) {
        if (auto key = key_in_bag(bag, decryption)) contents.keys.push_back(std::move(key));
    } else if (Certificate certificate{::PKCS12_SAFEBAG_get1_cert(bag)}) {
        (is_marked_trusted(bag) ? contents.trusted : contents.certificates).push_back(std::move(certificate));
    }
}

std::unexpected<Error> no_pkcs12() {
    return failure(ErrorKind::kBadConfig, "cannot be read as PKCS12: " + openssl_error());
}

}  // namespace

Result<StoreContents> parse_pkcs12(std::string_view bytes, const std::string& password) {
    Decryption decryption{.password = password.c_str(), .password_bytes = static_cast<int>(password.size())};
    PKCS12* decoded = ::PKCS12_init_ex(NID_pkcs7_data, decryption.library.get(), nullptr);
    if (::d2i_PKCS12_bio(memory_bio(bytes).get(), &decoded) == nullptr) {
        ::PKCS12_free(decoded);
        return no_pkcs12();
    }
    const Owned<PKCS12, PKCS12_free> file(decoded);

    if (::PKCS12_mac_present(file.get()) == 1) {
        // Programs derive the keys of an empty password in two ways.
        if (password.empty() && ::PKCS12_verify_mac(file.get(), nullptr, 0) == 1) decryption.password = nullptr;
        if (::PKCS12_verify_mac(file.get(), decryption.password, decryption.password_bytes) != 1)
            return failure(ErrorKind::kBadConfig, password.empty() ? "needs a password" : "its password is wrong");
    }

    const Owned<STACK_OF(PKCS7), free_safes> safes(::PKCS12_unpack_authsafes(file.get()));
    if (!safes) return no_pkcs12();
    StoreContents contents;
    for (int i = 0; i < sk_PKCS7_num(safes.get()); ++i) {
        auto* safe = sk_PKCS7_value(safes.get(), i);
        const Owned<STACK_OF(PKCS12_SAFEBAG), free_bags> bags(
            PKCS7_type_is_encrypted(safe)
                ? ::PKCS12_unpack_p7encdata(safe, decryption.password, decryption.password_bytes)
                : ::PKCS12_unpack_p7data(safe));
        if (!bags) return no_pkcs12();
        for (int j = 0; j < sk_PKCS12_SAFEBAG_num(bags.get()); ++j)
            add_bag(sk_PKCS12_SAFEBAG_value(bags.get(), j), decryption, contents);
    }
    return contents;
}

}  // namespace zabd::tls
