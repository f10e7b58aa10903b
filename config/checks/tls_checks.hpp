// Functions for the keys of TLS: ports, stores and the verification of peers.
#pragma once

#include "config/draft.hpp"
#include "config/key_values.hpp"

namespace zabd::config {

/// All keys below a prefix such as "ssl." or "ssl.quorum.".
[[nodiscard]] KeyValue as_tls(tls::Options& field);
/// The same for "metricsProvider.ssl.", which has two more.
[[nodiscard]] KeyValue as_metrics_tls(tls::Options& field);

/// Configuration templates often set a secure port without a key store. Call this only if the server has a plain port.
void close_unusable_secure_port(const std::string& name, ConfigDraft& draft);
/// Call after all lines are read. Checks the dependencies between the TLS keys.
Result<void> complete_tls(const std::string& name, ConfigDraft& draft);

}  // namespace zabd::config
