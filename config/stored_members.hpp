// Reconciles the membership stored in the data directory with that of the configuration files, at the start.
#pragma once

#include "base/hard_state.hpp"
#include "base/result.hpp"
#include "config/config.hpp"
#include "znode/tree.hpp"

#include <string>
#include <string_view>

namespace zabd::config {

/// Whether this server is standalone, or the only voter of its ensemble. `stored`: HardState::members.
[[nodiscard]] bool votes_alone(const Config& config, std::string_view stored = {});

/// The configuration as a start would use it: stored members overrule older ones in the files.
[[nodiscard]] Config with_stored_members(Config config, std::string_view stored);

/// Refuses a start at which the stored members would open a plaintext client port, although `files` have none.
/// `current`: the result of with_stored_members().
Result<void> check_plain_port_stays_closed(const Config& files, const Config& current);

/// HardState::members for the core. Data imported from ZooKeeper may end with a change of the members that it had
/// acknowledged but not yet written to its files. Only /zookeeper/config shows that change.
[[nodiscard]] std::string members_at_start(const Config& config, const HardState& found, const znode::Tree& tree);

/// Refuses a start whose files contradict the members in the data directory (zab/configuration_tracker.hpp).
Result<void> check_stored_members(const Config& config, std::string_view stored);

}  // namespace zabd::config
