// Apply the keys for the ensemble. For the table in keys.cpp.
#pragma once

#include "server/config/keys.hpp"

#include <string_view>

namespace zabd::server {

KeyOutcome add_server(ConfigDraft& draft, std::string_view value);
KeyOutcome add_group(ConfigDraft& draft, std::string_view value);
KeyOutcome set_weight(ConfigDraft& draft, std::string_view value);
KeyOutcome set_peer_type(ConfigDraft& draft, std::string_view value);
KeyOutcome set_hold(ConfigDraft& draft, std::string_view value);
KeyOutcome set_silence(ConfigDraft& draft, std::string_view value);
KeyOutcome set_log_retained(ConfigDraft& draft, std::string_view value);
KeyOutcome set_epoch_counter(ConfigDraft& draft, std::string_view value);
KeyOutcome set_standalone(ConfigDraft& draft, std::string_view value);
KeyOutcome set_observer_master_port(ConfigDraft& draft, std::string_view value);
KeyOutcome set_leader_priority(ConfigDraft& draft, std::string_view value);
KeyOutcome set_dynamic_file(ConfigDraft& draft, std::string_view value);
KeyOutcome check_leader_serves(ConfigDraft& draft, std::string_view value);
KeyOutcome check_election(ConfigDraft& draft, std::string_view value);

/// Reads the first line of DIR/myid.
Result<ServerId> read_myid(const std::filesystem::path& data_dir);

/// Call after all lines are read. Checks the server lines, and sets the ensemble and the client port and address. Reads
/// myid in the data directory. `name` is the file's name in messages.
Result<void> complete_ensemble(const std::string& name, ConfigDraft& draft);

}  // namespace zabd::server
