// The mechanisms behind exchange.hpp. Only for this directory.
#pragma once

#include "net/sasl/exchange.hpp"

namespace zabd::sasl {

[[nodiscard]] std::unique_ptr<Exchange> digest_client(const ClientOptions& options);
[[nodiscard]] std::unique_ptr<Exchange> digest_server(const ServerOptions& options);

[[nodiscard]] std::unique_ptr<Exchange> kerberos_client(const Kerberos& own, std::string server_principal);
[[nodiscard]] std::unique_ptr<Exchange> kerberos_server(const ServerOptions& options);
[[nodiscard]] Result<void> check_keytab(const Kerberos& own);

inline std::unexpected<Error> refused(std::string why) { return failure(ErrorKind::kBadConfig, std::move(why)); }

}  // namespace zabd::sasl
