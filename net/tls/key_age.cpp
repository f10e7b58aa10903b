#include "net/tls/key_age.hpp"

#include "net/tls/certificate.hpp"

#include <openssl/x509v3.h>

#include <algorithm>

namespace zabd::tls {
namespace {

using UsagePeriod = Owned<PKEY_USAGE_PERIOD, PKEY_USAGE_PERIOD_free>;

}  // namespace

std::chrono::sys_seconds key_made_at(const X509* certificate) {
    const auto begins = time_of(::X509_get0_notBefore(certificate));
    const UsagePeriod period(static_cast<PKEY_USAGE_PERIOD*>(
        ::X509_get_ext_d2i(certificate, NID_private_key_usage_period, nullptr, nullptr)));
    if (!period || period->notBefore == nullptr) return begins;
    return std::min<std::chrono::sys_seconds>(time_of(period->notBefore), begins + kBackdating);
}

bool set_key_made_at(X509* certificate, std::chrono::sys_seconds time) {
    const UsagePeriod period(::PKEY_USAGE_PERIOD_new());
    period->notBefore = ::ASN1_GENERALIZEDTIME_set(nullptr, time.time_since_epoch().count());
    return period->notBefore != nullptr &&
           ::X509_add1_ext_i2d(certificate, NID_private_key_usage_period, period.get(), 0, X509V3_ADD_DEFAULT) == 1;
}

}  // namespace zabd::tls
