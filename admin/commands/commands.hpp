// The commands of ZooKeeper's AdminServer, with the names and fields of ZooKeeper 3.8, for existing tools.
//
// Source    The answers of the AdminServer of ZooKeeper 3.8.0. Differences are listed in docs/compatibility.md.
// Bounds    Lists are read from the core in slices. Beyond kCommandItemsMax entries the answer is an error that refers
//           to the API, which has pages.
#pragma once

#include "admin/auth/path_visibility.hpp"
#include "admin/services.hpp"

#include <boost/asio/awaitable.hpp>
#include <nlohmann/json.hpp>

#include <string>
#include <utility>

namespace zabd::admin {

inline constexpr std::size_t kCommandItemsMax = 20'000;

/// Fields keep the order in which they are set.
using CommandJson = nlohmann::ordered_json;

struct CommandResult {
    CommandJson fields = CommandJson::object();
    std::string error{};  // empty: success; otherwise `fields` is not sent
};
using CommandAnswer = boost::asio::awaitable<CommandResult>;

[[nodiscard]] inline CommandResult command_error(std::string why) { return {.error = std::move(why)}; }
[[nodiscard]] CommandResult too_many(const char* what, const char* address);
[[nodiscard]] http::Response command_reply(CommandResult result, std::string_view command, unsigned status);

// lists.cpp
[[nodiscard]] CommandAnswer connections_command(Services& services);
[[nodiscard]] CommandAnswer stats_command(Services& services);  // server_stats and a short list of connections
[[nodiscard]] CommandAnswer dump_command(Services& services, PathVisibility visibility);
[[nodiscard]] CommandAnswer watches_command(Services& services, PathVisibility visibility);
[[nodiscard]] CommandAnswer watches_by_path_command(Services& services, PathVisibility visibility);
[[nodiscard]] CommandAnswer watch_summary_command(Services& services);

// server.cpp
[[nodiscard]] CommandAnswer monitor_command(Services& services);
[[nodiscard]] CommandAnswer server_stats_command(Services& services);
[[nodiscard]] CommandAnswer dirs_command(Services& services);
[[nodiscard]] CommandAnswer hash_command(Services& services);
[[nodiscard]] CommandAnswer is_read_only_command(Services& services);
[[nodiscard]] CommandAnswer last_snapshot_command(Services& services);
[[nodiscard]] CommandAnswer leader_command(Services& services);
[[nodiscard]] CommandAnswer observers_command(Services& services);
[[nodiscard]] CommandAnswer voting_view_command(Services& services);
[[nodiscard]] CommandAnswer zab_state_command(Services& services);
[[nodiscard]] CommandAnswer stat_reset_command(Services& services);
[[nodiscard]] CommandAnswer connection_stat_reset_command(Services& services);

/// "host:port", with brackets around an IPv6 address.
[[nodiscard]] std::string host_and_port(const std::string& host, std::uint16_t port);
/// The fields of server_stats.
[[nodiscard]] CommandJson server_stats_json(const core::Status& status, const server::ServerStats& stats);

}  // namespace zabd::admin
