// When a certificate's key was made. Revoking a subject refuses the keys that it had by then. Internal to net/tls.
//
// notBefore cannot tell: it lies a day early because clocks differ, and a renewal moves it. So our CA states the time in
// the extension privateKeyUsagePeriod, which other programs ignore.
#pragma once

#include "net/tls/openssl.hpp"

#include <chrono>

namespace zabd::tls {

inline constexpr std::chrono::days kBackdating{1};

/// Without the extension, notBefore. Never more than kBackdating after that.
[[nodiscard]] std::chrono::sys_seconds key_made_at(const X509* certificate);
[[nodiscard]] bool set_key_made_at(X509* certificate, std::chrono::sys_seconds time);

}  // namespace zabd::tls
