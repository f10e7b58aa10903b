// Functions for the keys of TLS: ports, stores and the verification of peers.
#pragma once

#include "server/config/keys.hpp"

namespace zabd::server {

KeyOutcome set_secure_port(ConfigDraft& draft, std::string_view value);
KeyOutcome set_secure_address(ConfigDraft& draft, std::string_view value);
KeyOutcome set_super_certificate(ConfigDraft& draft, std::string_view value);
/// ssl.*, for clients.
KeyOutcome set_client_tls(ConfigDraft& draft, std::string_view value);

/// ssl.quorum.*, for other servers.
KeyOutcome set_quorum_tls(ConfigDraft& draft, std::string_view value);
/// metricsProvider.ssl.*
KeyOutcome set_metrics_tls(ConfigDraft& draft, std::string_view value);

/// Configuration templates often set a secure port without a key store. Call this only if the server has a plain port.
void close_unusable_secure_port(const std::string& name, ConfigDraft& draft);
/// Call after all lines are read. Checks the dependencies between the TLS keys.
Result<void> complete_tls(const std::string& name, ConfigDraft& draft);

}  // namespace zabd::server
