#include "programs/setup/certificates.hpp"

#include "base/assert.hpp"
#include "base/host_port.hpp"
#include "base/system/text_file.hpp"
#include "base/text.hpp"
#include "net/dns/lookup.hpp"
#include "storage/disk/file.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <netdb.h>
#include <openssl/rand.h>
#include <re2/re2.h>

#include <algorithm>
#include <array>
#include <thread>

namespace zabd::setup {
namespace {

constexpr auto kCaKeyFile = "ca.key";
constexpr std::chrono::days kCaLifetime{3650};

/// ZooKeeper's Java client 3.9 demands this name in the certificate of a server that it dials by address. Like Java,
/// accept only a name that leads back to the address.
std::optional<std::string> reverse_name_of(const std::string& address) {
    addrinfo numeric{}, *found = nullptr;
    numeric.ai_flags = AI_NUMERICHOST;
    if (::getaddrinfo(address.c_str(), nullptr, &numeric, &found) != 0) return std::nullopt;
    std::array<char, NI_MAXHOST> buffer{};
    const int error =
        ::getnameinfo(found->ai_addr, found->ai_addrlen, buffer.data(), buffer.size(), nullptr, 0, NI_NAMEREQD);
    ::freeaddrinfo(found);
    const std::string name = buffer.data();
    if (error != 0 || is_ip_address(name) || !is_strict_host_name(name)) return std::nullopt;
    const auto addresses = dns::Lookup(name, std::chrono::seconds(10)).wait().addresses;
    const auto is_ours = [&](const auto& one) { return is_same_host(one.to_string(), address); };
    return std::ranges::any_of(addresses, is_ours) ? std::optional(name) : std::nullopt;
}

Result<std::string> revocation_lists_of(const Path& file, const std::string& authorities) {
    const auto bytes = read_bytes(file);
    auto lists = bytes ? tls::revocation_lists_in(*bytes, authorities) : bytes;
    if (!lists) return unusable(file, lists.error().where);
    if (lists->empty() && file.extension() == ".crl") return unusable(file, "has no CRL in PEM or DER");
    return lists;
}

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
    const auto trial = ZABD_TRY(authority_->issue({.name = "trial", .lifetime = std::chrono::days(1)}));
    if (const auto why = tls::refusal_of(trial, certificates, tls::Rigour::kStandard); !why.empty())
        return unusable(source.location, "standard TLS clients would refuse this CA: " + why);
    const auto lists = ZABD_TRY(revocation_lists_of(source.location, certificates));
    return write_file(directory_ / kCaFile, certificates + lists, kPublic);
}

Result<std::string> Certificates::trust_store() {
    if (!trust_store_.empty()) return trust_store_;
    const auto file = directory_ / kCaFile;
    const auto ours = ZABD_TRY(tls::certificates_of({.location = file}));
    const auto lists = ZABD_TRY(revocation_lists(ours));
    if (const auto& location = options_.ca.location; !location.empty()) {
        const auto named = ZABD_TRY(tls::certificates_of(options_.ca));
        if (!ours.contains(named))
            return unusable(file, "lacks a certificate of --ca. To change the CA, see docs/security.md#rotate-the-ca");
        const auto further = ZABD_TRY(revocation_lists_of(location, ours));
        if (!lists.contains(further)) return unusable(location, "has a new CRL. Put it into " + file.string());
    } else if (const auto own = tls::certificate_in(read_optional(directory_ / kCaKeyFile).value_or(""));
               own && options_.ca.key.empty() && !ours.contains(own->text)) {
        return unusable(directory_ / kCaKeyFile,
                        "belongs to a CA that is not in ca.pem. Add it there, or remove this file");
    }
    return trust_store_ = ours + lists;
}

Result<std::string> Certificates::revocation_lists(const std::string& authorities) const {
    auto names = ZABD_TRY(storage::real_file_system().list(directory_));
    std::ranges::sort(names);
    std::string all;
    for (const auto& name : names) {
        const auto file = directory_ / name;
        if (std::error_code ignored; !RE2::FullMatch(name, R"(.*\.(?:pem|crl|der))") || is_directory(file, ignored))
            continue;
        const auto lists = ZABD_TRY(revocation_lists_of(file, authorities));
        if (!all.contains(lists)) all += lists;
    }
    return all;
}

Result<Certificates::KeyStore> Certificates::key_store(const Path& file, const Holder& holder) {
    const auto trusted = ZABD_TRY(trust_store());
    auto text = ZABD_TRY(read_optional(file));
    const bool is_revoked = !holder.needs_new_key && tls::is_listed_in_crl(text, trusted);
    if (text.empty() || holder.needs_new_key || (options_.renew && !is_revoked && tls::certificate_in(text)))
        text = ZABD_TRY(issue(holder, text));
    auto certificate = tls::certificate_in(text);
    if (!certificate) return unusable(file, certificate.error().where);
    if (is_revoked) return KeyStore{text, *std::move(certificate), true};
    const auto host = holder.is_host ? holder.name : "";
    if (const auto why = tls::refusal_of(text, trusted, tls::Rigour::kOurs, host); !why.empty())
        return unusable(file, "the members would refuse it: " + why + ". Check ca.pem, or add --renew");
    return KeyStore{text, *std::move(certificate), false, tls::refusal_of(text, trusted, tls::Rigour::kStandard, host)};
}

Result<std::string> Certificates::issue(const Holder& holder, const std::string& former) {
    const auto issuer = ZABD_TRY(authority());
    tls::CertificateRequest request{holder.name, holder.is_host, std::chrono::days(options_.days)};
    if (holder.is_host && is_ip_address(holder.name)) {
        if (auto earlier = tls::certificate_in(former)) request.aliases = std::move(earlier->dns_names);
        if (const auto name = options_.asks_dns ? reverse_name_of(holder.name) : std::nullopt)
            request.aliases.insert(*name);
    }
    // A certificate counts in seconds, and the new key must be younger than a revocation that has just been made.
    if (holder.needs_new_key) std::this_thread::sleep_for(std::chrono::seconds(1));
    const auto kept = holder.needs_new_key ? "" : former;
    auto text = ZABD_TRY(issuer.issue(request, kept));
    if (request.aliases.empty() || tls::refusal_of(text, trust_store_, tls::Rigour::kIssuer).empty()) return text;
    request.aliases.clear();  // the CA's name constraints forbid them
    return issuer.issue(request, kept);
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
        if (store.is_revoked) return unusable(file, "a CRL lists it. Remove the file to get a new key");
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
