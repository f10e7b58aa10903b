// Types and checks that only one key of zoo.cfg needs. The general types are in key_values.hpp.
#pragma once

#include "config/key_values.hpp"
#include "config/server_list.hpp"
#include "znode/limit_rules.hpp"

#include <map>
#include <set>

namespace zabd::config {

/// Their records must fit into one transaction.
inline constexpr std::size_t kFirstTenantsMax = 1000;

[[nodiscard]] KeyValue as_client_address(std::string& field);
[[nodiscard]] KeyValue as_io_threads(std::optional<std::size_t>& field);
[[nodiscard]] KeyValue as_four_letter_words(std::set<std::string>& field);
[[nodiscard]] KeyValue as_keeper_flags(std::uint16_t& field);
[[nodiscard]] KeyValue as_limit_rule(znode::LimitRules& field);
[[nodiscard]] KeyValue as_first_tenants(std::vector<std::string>& field);
[[nodiscard]] KeyValue as_skip_acl(bool& check_acls);
[[nodiscard]] KeyValue as_digest_algorithm(std::string& field);
[[nodiscard]] KeyValue as_auth_provider(std::set<std::string>& field);
[[nodiscard]] KeyValue as_users_file(std::map<std::string, std::string>& passwords);
[[nodiscard]] KeyValue as_ensemble_line(EnsembleLines& field, const char* prefix);
[[nodiscard]] KeyValue as_peer_type(std::optional<bool>& is_observer);
[[nodiscard]] KeyValue as_observer_master_port(std::uint16_t& field);
[[nodiscard]] KeyValue as_host_names(std::vector<std::string>& field);
[[nodiscard]] KeyValue as_metrics_provider(bool& prometheus);
/// A port, or -1 for none.
[[nodiscard]] KeyValue as_metrics_port(std::uint16_t& port, bool& open);
[[nodiscard]] KeyValue as_metrics_port(std::optional<std::uint16_t>& port);
[[nodiscard]] KeyValue as_log_format(bool& is_json);

[[nodiscard]] KeyOutcome check_connection_factory(std::string_view value);
[[nodiscard]] KeyOutcome check_force_sync(std::string_view value);
[[nodiscard]] KeyOutcome check_scheme(std::string_view value);
[[nodiscard]] KeyOutcome check_election(std::string_view value);
[[nodiscard]] KeyOutcome check_leader_serves(std::string_view value);
[[nodiscard]] KeyOutcome check_command_url(std::string_view value);
[[nodiscard]] KeyOutcome check_network(std::string_view value);
[[nodiscard]] KeyOutcome check_subject(std::string_view value);
[[nodiscard]] KeyOutcome check_archive_store(std::string_view value);
[[nodiscard]] KeyOutcome check_archive_directory(std::string_view value);
[[nodiscard]] KeyOutcome check_archive_command(std::string_view value);

}  // namespace zabd::config
