#include "programs/setup/certificates.hpp"

#include "base/assert.hpp"
#include "base/text.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <openssl/rand.h>
#include <re2/re2.h>

#include <array>

namespace zabd::setup {
namespace {

constexpr auto kCaKeyFile = "ca.key";
constexpr std::chrono::days kCaLifetime{3650};

}  // namespace

Result<void> Certificates::create_authority() {
    const bool has_authority = ZABD_TRY(is_present(directory_ / kCaFile));
    if (has_authority) return {};
    auto source = options_.ca;
    if (source.location.empty()) {
        if (!source.key.empty())
            return failure(ErrorKind::kBadConfig, "--ca-key needs --ca, with the CA's certificate");
        source.location = directory_ / kCaKeyFile;  // it has the certificate too, so that one step creates the CA
        const bool has_key = ZABD_TRY(is_present(source.location));
        if (!has_key) {
            const auto made = ZABD_TRY(tls::Authority::create("zabd CA " + random_secret().substr(0, 8), kCaLifetime));
            ZABD_TRY(write_file(source.location, made.key + made.certificate));
        }
    }
    authority_ = ZABD_TRY(tls::Authority::load(source));
    const auto certificates = ZABD_TRY(tls::certificates_of(source));
    ZABD_TRY(write_file(directory_ / kCaFile, certificates, kPublic));
    return {};
}

Result<std::string> Certificates::trust_store() const {
    const auto file = directory_ / kCaFile;
    auto ours = ZABD_TRY(tls::certificates_of({.location = file}));
    if (options_.ca.location.empty()) return ours;
    const auto named = ZABD_TRY(tls::certificates_of(options_.ca));
    if (ours.contains(named)) return ours;
    return failure(ErrorKind::kBadConfig,
                   file.string() + ": is another CA than --ca. To change it, see docs/security.md#rotate-the-ca");
}

Result<Certificates::KeyStore> Certificates::key_store(const Path& file, const Holder& holder) {
    auto text = ZABD_TRY(read_optional(file));
    if (text.empty() || (options_.renew && tls::certificate_in(text))) {
        const auto issuer = ZABD_TRY(authority());
        text = ZABD_TRY(issuer.issue({holder.name, holder.is_host, std::chrono::days(options_.days)}, text));
    }
    const auto certificate = tls::certificate_in(text);
    if (!certificate) return failure(ErrorKind::kBadConfig, file.string() + ": " + certificate.error().where);
    return KeyStore{text, fmt::format("{:%F}", fmt::gmtime(certificate->expiry.time_since_epoch().count()))};
}

Result<tls::Authority> Certificates::authority() {
    if (authority_) return *authority_;
    auto source = options_.ca;
    if (source.location.empty()) {
        source.location = directory_ / kCaFile;
        if (source.key.empty()) source.key = directory_ / kCaKeyFile;
        if (is_present(source.key) == false)
            return failure(ErrorKind::kBadConfig,
                           source.key.string() + ": is missing. Name the CA's key with --ca-key");
    }
    auto loaded = ZABD_TRY(tls::Authority::load(source));
    return authority_.emplace(std::move(loaded));
}

Result<void> make_certificates(const Path& directory, const std::vector<std::string>& names,
                               const CertificateOptions& options, std::ostream& out) {
    for (const auto& name : names) {
        const bool taken = name == "ca" || (!options.renew && is_present(directory / (name + ".pem")) == true);
        if (taken || !RE2::FullMatch(name, R"([[:alnum:]:][\w:.-]*)"))
            return failure(ErrorKind::kBadConfig,
                           "'" + printable(name) + "' is not a plain name, or is taken in " + directory.string());
    }
    ZABD_TRY(make_directory(directory, kPublic));
    const auto lock = ZABD_TRY(lock_directory(directory));
    Certificates certificates(directory, options);
    ZABD_TRY(certificates.create_authority());
    ZABD_TRY(certificates.trust_store());
    for (const auto& name : names) {
        const auto file = directory / (name + ".pem");
        const auto store = ZABD_TRY(certificates.key_store(file, {.name = name, .is_host = true}));
        ZABD_TRY(write_file(file, store.text));
        out << "certificates: made " << file.string() << '\n';
    }
    return {};
}

std::string random_secret() {
    std::array<unsigned char, 16> bytes{};
    const bool random = ::RAND_bytes(bytes.data(), bytes.size()) == 1;
    ZABD_ASSERT(random);
    return fmt::format("{:02x}", fmt::join(bytes, ""));
}

}  // namespace zabd::setup
