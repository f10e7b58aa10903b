// All keys of zoo.cfg. One row parses, validates and displays a key, and gives its line in docs/reference/keys.md.
//
// Use       To add a key, give its module's options a field with the default, and add a row to keys.cpp. Then run the
//           unit tests "[config]" with ZABD_REWRITE=1, which updates the manual.
#pragma once

#include "config/budgets.hpp"
#include "config/draft.hpp"
#include "config/key_table.hpp"

#include <vector>

namespace zabd::config {

/// The rows, bound to the fields of `draft`, which must outlive them.
[[nodiscard]] KeyTable keys_of(ConfigDraft& draft);
/// The rows for looking up names and traits. All threads share them, so do not parse values with them.
[[nodiscard]] const KeyTable& config_keys();

/// The values in force and their sources: first the keys that always have a value, in the order of the table, then
/// the other keys that are set. A secret is shown as "***", or empty if it is not set.
[[nodiscard]] std::vector<Setting> settings_of(const Config& config, const GivenValues& given,
                                               const Overrides& overrides);

/// The settings of the start, with what a reconfiguration and the memory limit have changed since.
[[nodiscard]] std::vector<Setting> settings_in_force(const Config& at_start, const zab::Configuration& members,
                                                     const MemoryBudget& budget);

}  // namespace zabd::config
