#include "net/tls/stores.hpp"

#include "base/system/file_call.hpp"
#include "base/system/text_file.hpp"
#include "net/tls/certificate.hpp"
#include "net/tls/store_contents.hpp"

#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <sys/stat.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <utility>

namespace zabd::tls {
namespace {

namespace fs = std::filesystem;

std::unexpected<Error> refused(const fs::path& file, const std::string& why) {
    return failure(ErrorKind::kBadConfig, file.string() + ": " + why);
}

Result<StoreContents> read_contents(const fs::path& file, const Store& store) {
    const auto bytes = read_bytes(file);
    if (!bytes) return refused(file, bytes.error().where);
    const auto password = ZABD_TRY(password_of(store));
    auto contents = parse_store(*bytes, password);
    if (!contents) return refused(file, contents.error().where);
    return contents;
}

bool is_directory_store(const Store& store) {
    const FileCall call(store.location);
    std::error_code ignored;
    return fs::is_directory(store.location, ignored);
}

std::vector<fs::path> files_of(const Store& store) {
    if (!is_directory_store(store)) return {store.location, store.key, store.password_file};
    return {store.location / "tls.key", store.location / "tls.crt", store.location / "ca.crt", store.password_file};
}

bool has_certificate(const std::vector<Certificate>& list, const Certificate& wanted) {
    return std::ranges::any_of(list, [&](const auto& one) { return ::X509_cmp(one.get(), wanted.get()) == 0; });
}

/// The issuers of `own`, transitively. A CA may have several certificates.
std::vector<Certificate> issuers_of(X509* own, const StoreContents& contents) {
    std::vector<Certificate> chain;
    for (std::size_t next = 0; next <= chain.size(); ++next) {
        auto* issued = next == 0 ? own : chain[next - 1].get();
        for (const auto* list : {&contents.certificates, &contents.trusted}) {
            for (const auto& one : *list) {
                const bool issues = is_signed_by(issued, one.get());
                if (issues && ::X509_cmp(one.get(), own) != 0 && !has_certificate(chain, one))
                    chain.push_back(shared(one));
            }
        }
    }
    return chain;
}

std::vector<Identity> identities_in(const StoreContents& contents) {
    std::vector<Identity> identities;
    for (const auto& key : contents.keys) {
        for (const auto& certificate : contents.certificates) {
            if (::X509_check_private_key(certificate.get(), key.get()) == 1)
                identities.push_back({shared(key), shared(certificate), issuers_of(certificate.get(), contents)});
        }
    }
    ::ERR_clear_error();
    return identities;
}

}  // namespace

/// Uses only the first line of a password file, because such files usually end with a newline.
Result<std::string> password_of(const Store& store) {
    if (store.password_file.empty()) return store.password;
    auto text = read_first_line(store.password_file);
    if (!text) return refused(store.password_file, text.error().where);
    return text;
}

Result<std::vector<Identity>> load_identities(const Store& store) {
    const bool directory = is_directory_store(store);
    auto contents = ZABD_TRY(read_contents(directory ? store.location / "tls.crt" : store.location, store));
    const auto key_path = directory ? store.location / "tls.key" : store.key.empty() ? store.location : store.key;
    if (key_path != store.location) {
        auto key_file = ZABD_TRY(read_contents(key_path, store));
        contents.keys = std::move(key_file.keys);
    }
    if (contents.keys.empty()) return refused(key_path, "has no private key, or its password is wrong");
    auto identities = identities_in(contents);
    if (identities.empty())
        return refused(store.location, "has no certificate that belongs to the private key in " + key_path.string());
    return identities;
}

Result<Trusted> load_trusted(const Store& store) {
    auto contents =
        ZABD_TRY(read_contents(is_directory_store(store) ? store.location / "ca.crt" : store.location, store));
    Trusted trusted{std::move(contents.trusted), std::move(contents.revocations)};
    auto& others = contents.certificates;
    if (trusted.certificates.empty() && store.needs_no_trusted_entries) trusted.certificates.swap(others);
    if (trusted.certificates.empty() && others.empty()) return refused(store.location, "has no certificate to trust");
    if (trusted.certificates.empty()) {
        return refused(store.location,
                       "has no trusted entry, and Java trusts no other certificates. Add the CA with keytool "
                       "-importcert, or use a PEM file");
    }
    for (auto& other : others) {
        const bool authority = ::X509_check_ca(other.get()) != 0;
        if (authority && !has_certificate(trusted.certificates, other) && !has_certificate(trusted.left_out, other))
            trusted.left_out.push_back(std::move(other));
    }
    return trusted;
}

std::string fingerprint_of(const Store& store) {
    std::string state;
    for (const auto& file : files_of(store)) {
        const FileCall call(file);
        struct stat found{};
        if (::stat(file.c_str(), &found) != 0) continue;
        for (const auto part : {static_cast<std::int64_t>(found.st_ino), static_cast<std::int64_t>(found.st_size),
                                static_cast<std::int64_t>(found.st_mtim.tv_sec), std::int64_t{found.st_mtim.tv_nsec}})
            state += std::to_string(part) + ' ';
    }
    return state;
}

}  // namespace zabd::tls
