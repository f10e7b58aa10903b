#include "net/tls/certificate.hpp"

#include "base/host_port.hpp"

#include <openssl/err.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <ctime>

namespace zabd::tls {

std::chrono::sys_seconds time_of(const ASN1_TIME* time) {
    std::tm parts{};
    ::ASN1_TIME_to_tm(time, &parts);
    return std::chrono::sys_seconds(std::chrono::seconds(::timegm(&parts)));
}

std::chrono::sys_seconds expiry_of(const X509* certificate) { return time_of(::X509_get0_notAfter(certificate)); }

bool is_valid_now(const X509* certificate) {
    return ::X509_cmp_current_time(::X509_get0_notBefore(certificate)) < 0 &&
           ::X509_cmp_current_time(::X509_get0_notAfter(certificate)) > 0;
}

bool is_for_host(X509* certificate, const std::string& host) {
    if (is_ip_address(host)) return ::X509_check_ip_asc(certificate, host.c_str(), 0) == 1;
    const auto names = [&](const std::string& name) {
        return ::X509_check_host(certificate, name.c_str(), name.size(), 0, nullptr) == 1;
    };
    const auto name = canonical_host(host);
    if (names(name) || names(host)) return true;
    // Unlike ZooKeeper's, OpenSSL's wildcard does not cover an underscore.
    const auto dot = name.find('.');
    return dot != name.npos && name.find('_') < dot && names("*" + name.substr(dot));
}

bool is_for_any_host(X509* certificate, std::span<const std::string> hosts) {
    return std::ranges::any_of(hosts, [&](const auto& host) { return is_for_host(certificate, host); });
}

bool is_root(X509* certificate) { return (::X509_get_extension_flags(certificate) & EXFLAG_SS) != 0; }

bool is_signed_by(X509* certificate, const X509* issuer) {
    if (::X509_NAME_cmp(::X509_get_issuer_name(certificate), ::X509_get_subject_name(issuer)) != 0) return false;
    ::ERR_set_mark();  // an error that stays in the thread's list would fail the handshake under way
    const bool verified = ::X509_verify(certificate, ::X509_get0_pubkey(issuer)) == 1;
    ::ERR_pop_to_mark();
    return verified;
}

std::vector<Certificate> shared_certificates(const STACK_OF(X509) * chain) {
    std::vector<Certificate> all;
    all.reserve(static_cast<std::size_t>(std::max(sk_X509_num(chain), 0)));
    for (int i = 0; i < sk_X509_num(chain); ++i) all.push_back(shared(sk_X509_value(chain, i)));
    return all;
}

}  // namespace zabd::tls
