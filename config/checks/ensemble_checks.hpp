// Checks the keys of the ensemble together, after the last line.
#pragma once

#include "base/properties.hpp"
#include "config/draft.hpp"

#include <string>

namespace zabd::config {

/// Reads the first line of DIR/myid.
Result<ServerId> read_myid(const std::filesystem::path& data_dir);

/// Call after all lines are read. Checks the server lines, and sets the ensemble and the client port and address. Reads
/// myid in the data directory. `name` is the file's name in messages.
Result<void> complete_ensemble(const std::string& name, ConfigDraft& draft);

/// Of two lines with one server's number, only the last counts. `name` is the file's.
void warn_of_repeated_servers(const std::vector<Property>& lines, const std::string& name,
                              std::vector<std::string>& warnings);

}  // namespace zabd::config
