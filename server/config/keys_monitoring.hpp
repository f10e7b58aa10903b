// Apply the keys for the admin endpoint, metrics and the audit log. For the table in keys.cpp.
#pragma once

#include "server/config/keys.hpp"

#include <string_view>

namespace zabd::server {

KeyOutcome set_admin_enabled(ConfigDraft& draft, std::string_view value);
KeyOutcome set_admin_address(ConfigDraft& draft, std::string_view value);
KeyOutcome set_admin_port(ConfigDraft& draft, std::string_view value);
KeyOutcome set_admin_command_url(ConfigDraft& draft, std::string_view value);
KeyOutcome set_operator_token(ConfigDraft& draft, std::string_view value);
KeyOutcome set_operator_token_file(ConfigDraft& draft, std::string_view value);
KeyOutcome set_reader_token(ConfigDraft& draft, std::string_view value);
KeyOutcome set_reader_token_file(ConfigDraft& draft, std::string_view value);
KeyOutcome set_operators(ConfigDraft& draft, std::string_view value);
KeyOutcome set_readers(ConfigDraft& draft, std::string_view value);
KeyOutcome set_admin_hosts(ConfigDraft& draft, std::string_view value);
KeyOutcome set_trusted_proxies(ConfigDraft& draft, std::string_view value);
KeyOutcome set_admin_certificate(ConfigDraft& draft, std::string_view value);
KeyOutcome set_admin_key(ConfigDraft& draft, std::string_view value);
KeyOutcome set_admin_force_tls(ConfigDraft& draft, std::string_view value);
KeyOutcome add_operator_certificate(ConfigDraft& draft, std::string_view value);
KeyOutcome set_metrics_provider(ConfigDraft& draft, std::string_view value);
KeyOutcome set_metrics_address(ConfigDraft& draft, std::string_view value);
KeyOutcome set_metrics_port(ConfigDraft& draft, std::string_view value);
KeyOutcome set_metrics_https_port(ConfigDraft& draft, std::string_view value);
void complete_metrics(const std::string& name, ConfigDraft& draft);
KeyOutcome set_audit(ConfigDraft& draft, std::string_view value);
KeyOutcome set_audit_file(ConfigDraft& draft, std::string_view value);
KeyOutcome set_audit_file_size(ConfigDraft& draft, std::string_view value);
KeyOutcome set_audit_files(ConfigDraft& draft, std::string_view value);

/// Call after all lines are read. Checks the keys of the admin endpoint together.
Result<void> complete_admin(const std::string& name, ConfigDraft& draft);

}  // namespace zabd::server
