// Functions for the keys of TLS: ports, stores and what is asked of the other side.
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

/// Templates name a secure port that nobody uses. For a server that has a plain one.
void close_unusable_secure_port(const std::string& name, ConfigDraft& draft);
/// After the last line: what one key needs of another.
Result<void> complete_tls(const std::string& name, ConfigDraft& draft);

}  // namespace zabd::server
