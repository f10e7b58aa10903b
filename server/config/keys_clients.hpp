// Apply the keys for clients, data, sessions and access control. For the table in keys.cpp.
#pragma once

#include "server/config/keys.hpp"

#include <string_view>

namespace zabd::server {

KeyOutcome set_client_port(ConfigDraft& draft, std::string_view value);
KeyOutcome set_client_address(ConfigDraft& draft, std::string_view value);
KeyOutcome set_backlog(ConfigDraft& draft, std::string_view value);
KeyOutcome set_io_threads(ConfigDraft& draft, std::string_view value);
KeyOutcome set_io_batch_min(ConfigDraft& draft, std::string_view value);
KeyOutcome set_words(ConfigDraft& draft, std::string_view value);
KeyOutcome set_read_only_mode(ConfigDraft& draft, std::string_view value);
KeyOutcome set_frame_bytes(ConfigDraft& draft, std::string_view value);
KeyOutcome set_extra_bytes(ConfigDraft& draft, std::string_view value);
KeyOutcome check_connection_factory(ConfigDraft& draft, std::string_view value);

KeyOutcome set_data_dir(ConfigDraft& draft, std::string_view value);
KeyOutcome set_log_dir(ConfigDraft& draft, std::string_view value);
KeyOutcome set_checkpoint_transactions(ConfigDraft& draft, std::string_view value);
KeyOutcome set_checkpoint_memory(ConfigDraft& draft, std::string_view value);
KeyOutcome set_checkpoint_log(ConfigDraft& draft, std::string_view value);
KeyOutcome set_segment_bytes(ConfigDraft& draft, std::string_view value);
KeyOutcome check_force_sync(ConfigDraft& draft, std::string_view value);

KeyOutcome set_session_timeout_min(ConfigDraft& draft, std::string_view value);
KeyOutcome set_session_timeout_max(ConfigDraft& draft, std::string_view value);
KeyOutcome set_outstanding(ConfigDraft& draft, std::string_view value);
KeyOutcome set_event_history(ConfigDraft& draft, std::string_view value);
KeyOutcome set_memory_max(ConfigDraft& draft, std::string_view value);
KeyOutcome add_limit_rule(ConfigDraft& draft, std::string_view value);
KeyOutcome set_reconfig(ConfigDraft& draft, std::string_view value);
KeyOutcome set_container_interval(ConfigDraft& draft, std::string_view value);
KeyOutcome set_containers_per_minute(ConfigDraft& draft, std::string_view value);

KeyOutcome set_skip_acl(ConfigDraft& draft, std::string_view value);
KeyOutcome set_super_digest(ConfigDraft& draft, std::string_view value);
KeyOutcome set_digest_algorithm(ConfigDraft& draft, std::string_view value);
KeyOutcome set_enforce_auth(ConfigDraft& draft, std::string_view value);
KeyOutcome set_enforced_schemes(ConfigDraft& draft, std::string_view value);
KeyOutcome set_ensemble_names(ConfigDraft& draft, std::string_view value);
KeyOutcome add_auth_provider(ConfigDraft& draft, std::string_view value);

}  // namespace zabd::server
