#include "tls/stores.hpp"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/pkcs12.h>
#include <openssl/provider.h>
#include <sys/stat.h>

#include <algorithm>
#include <fstream>
#include <iterator>
#include <optional>
#include <string_view>
#include <utility>

namespace zabd::tls {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view kJksMagic = "\xfe\xed\xfe\xed";
constexpr char kDerSequence = 0x30;

struct FreeStack {
    void operator()(STACK_OF(X509) * stack) const { sk_X509_pop_free(stack, X509_free); }
};

std::unexpected<Error> refused(const fs::path& file, const std::string& why) {
    return failure(ErrorKind::kBadConfig, file.string() + ": " + why);
}

Result<std::string> read(const fs::path& file) {
    std::ifstream in(file, std::ios::binary);
    std::error_code ignored;
    if (!in || fs::is_directory(file, ignored)) return refused(file, "cannot be read by this user, or does not exist");
    return std::string(std::istreambuf_iterator<char>(in), {});
}

/// For OpenSSL, which would otherwise ask at the terminal.
int give_password(char* buffer, int size, int, void* password) {
    const std::string_view text = *static_cast<const std::string*>(password);
    return static_cast<int>(text.copy(buffer, static_cast<std::size_t>(size)));
}

/// Both stores in one: a file may hold keys, certificates or both.
struct Contents {
    Key key;
    std::vector<Certificate> certificates;
    std::vector<RevocationList> revocations{};
};

Contents read_pem(std::string_view text, const std::string& password) {
    Contents contents;
    auto* secret = const_cast<std::string*>(&password);  // NOLINT: the callback only reads it
    contents.key.reset(::PEM_read_bio_PrivateKey(memory_bio(text).get(), nullptr, give_password, secret));
    const auto bytes = memory_bio(text);
    while (Certificate one{::PEM_read_bio_X509_AUX(bytes.get(), nullptr, give_password, secret)})
        contents.certificates.push_back(std::move(one));
    const auto again = memory_bio(text);
    while (RevocationList one{::PEM_read_bio_X509_CRL(again.get(), nullptr, give_password, secret)})
        contents.revocations.push_back(std::move(one));
    ::ERR_clear_error();  // the end of the text counts as one
    return contents;
}

/// Java up to version 8 encrypts with RC2, which OpenSSL has in its "legacy" provider alone. That one gets a library
/// context of its own, so that TLS never uses it; what was read moves over in its plain form.
class LegacyReader {
public:
    LegacyReader() : library_(::OSSL_LIB_CTX_new()) {
        base_ = ::OSSL_PROVIDER_load(library_, "default");
        legacy_ = ::OSSL_PROVIDER_load(library_, "legacy");
    }
    LegacyReader(const LegacyReader&) = delete;
    LegacyReader& operator=(const LegacyReader&) = delete;
    ~LegacyReader() {
        if (legacy_ != nullptr) ::OSSL_PROVIDER_unload(legacy_);
        if (base_ != nullptr) ::OSSL_PROVIDER_unload(base_);
        ::OSSL_LIB_CTX_free(library_);
    }
    [[nodiscard]] OSSL_LIB_CTX* library() const { return library_; }

private:
    OSSL_LIB_CTX* library_;
    OSSL_PROVIDER* base_ = nullptr;
    OSSL_PROVIDER* legacy_ = nullptr;
};

Key moved_over(const EVP_PKEY* key) {
    if (key == nullptr) return {};
    unsigned char* bytes = nullptr;
    const int size = ::i2d_PrivateKey(key, &bytes);
    const unsigned char* at = bytes;
    Key copy{size > 0 ? ::d2i_AutoPrivateKey(nullptr, &at, size) : nullptr};
    if (size > 0) ::OPENSSL_clear_free(bytes, static_cast<std::size_t>(size));
    return copy;
}

Certificate moved_over(const X509* certificate) {
    unsigned char* bytes = nullptr;
    const int size = ::i2d_X509(certificate, &bytes);
    const unsigned char* at = bytes;
    Certificate copy{size > 0 ? ::d2i_X509(nullptr, &at, size) : nullptr};
    ::OPENSSL_free(bytes);
    return copy;
}

std::optional<Contents> read_pkcs12_in(OSSL_LIB_CTX* library, std::string_view bytes, const std::string& password) {
    PKCS12* file = ::PKCS12_init_ex(NID_pkcs7_data, library, nullptr);
    const bool well_formed = ::d2i_PKCS12_bio(memory_bio(bytes).get(), &file) != nullptr;
    EVP_PKEY* key = nullptr;
    X509* certificate = nullptr;
    STACK_OF(X509)* others = nullptr;
    const bool opened = well_formed && ::PKCS12_parse(file, password.c_str(), &key, &certificate, &others) == 1;
    if (well_formed) ::PKCS12_free(file);
    if (!opened) return std::nullopt;
    const Key owned_key(key);
    const Certificate owned_certificate(certificate);
    const std::unique_ptr<STACK_OF(X509), FreeStack> owned_others(others);
    Contents contents{.key = moved_over(key), .certificates = {}};
    if (certificate != nullptr) contents.certificates.push_back(moved_over(certificate));
    for (int i = 0; i < sk_X509_num(others); ++i) contents.certificates.push_back(moved_over(sk_X509_value(others, i)));
    return contents;
}

Result<Contents> read_pkcs12(const fs::path& file, std::string_view bytes, const std::string& password) {
    ::ERR_clear_error();
    if (auto contents = read_pkcs12_in(nullptr, bytes, password)) return std::move(*contents);
    const bool wrong_password = ERR_GET_REASON(::ERR_peek_last_error()) == PKCS12_R_MAC_VERIFY_FAILURE;
    const auto cause = openssl_error();
    if (wrong_password) return refused(file, "its password is wrong");
    const LegacyReader legacy;
    if (auto contents = read_pkcs12_in(legacy.library(), bytes, password)) return std::move(*contents);
    ::ERR_clear_error();
    return refused(file, "cannot be read as PKCS12: " + cause);
}

Result<Contents> read_contents(const fs::path& file, const std::string& password) {
    const auto bytes = read(file);
    if (!bytes) return std::unexpected(bytes.error());
    if (bytes->starts_with(kJksMagic)) {
        return refused(file, "is in Java's old form JKS. Convert it: keytool -importkeystore -srckeystore " +
                                 file.string() + " -destkeystore " + file.string() + ".p12 -deststoretype PKCS12");
    }
    if (bytes->starts_with(kDerSequence)) return read_pkcs12(file, *bytes, password);
    return read_pem(*bytes, password);
}

bool is_folder(const Store& store) {
    std::error_code ignored;
    return fs::is_directory(store.location, ignored);
}

std::vector<fs::path> files_of(const Store& store) {
    if (!is_folder(store)) return {store.location, store.key};
    return {store.location / "tls.key", store.location / "tls.crt", store.location / "ca.crt"};
}

}  // namespace

Result<Identity> load_identity(const Store& store) {
    const bool folder = is_folder(store);
    auto contents = read_contents(folder ? store.location / "tls.crt" : store.location, store.password);
    if (!contents) return std::unexpected(contents.error());
    const auto key_path = folder ? store.location / "tls.key" : store.key.empty() ? store.location : store.key;
    if (key_path != store.location) {
        auto key_file = read_contents(key_path, store.password);
        if (!key_file) return std::unexpected(key_file.error());
        contents->key = std::move(key_file->key);
    }
    Identity identity{.key = std::move(contents->key), .certificate = {}, .chain = std::move(contents->certificates)};
    if (!identity.key) return refused(key_path, "has no private key, or its password is wrong");
    const auto own = std::ranges::find_if(identity.chain, [&](const Certificate& one) {
        return ::X509_check_private_key(one.get(), identity.key.get()) == 1;
    });
    ::ERR_clear_error();
    if (own == identity.chain.end())
        return refused(store.location, "has no certificate that belongs to the private key in " + key_path.string());
    identity.certificate = std::move(*own);
    identity.chain.erase(own);
    return identity;
}

Result<Trusted> load_trusted(const Store& store) {
    auto contents = read_contents(is_folder(store) ? store.location / "ca.crt" : store.location, store.password);
    if (!contents) return std::unexpected(contents.error());
    if (contents->certificates.empty()) return refused(store.location, "has no certificate to trust");
    return Trusted{std::move(contents->certificates), std::move(contents->revocations)};
}

std::string state_of(const Store& store) {
    std::string state;
    for (const auto& file : files_of(store)) {
        struct stat found{};
        if (::stat(file.c_str(), &found) != 0) continue;
        for (const auto part : {static_cast<std::int64_t>(found.st_ino), static_cast<std::int64_t>(found.st_size),
                                static_cast<std::int64_t>(found.st_mtim.tv_sec), std::int64_t{found.st_mtim.tv_nsec}})
            state += std::to_string(part) + ' ';
    }
    return state;
}

}  // namespace zabd::tls
