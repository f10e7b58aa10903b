// Checks the keys of the admin endpoint and of metrics together, after the last line.
#pragma once

#include "config/draft.hpp"

#include <string>

namespace zabd::config {

void complete_metrics(const std::string& name, ConfigDraft& draft);

/// Call after all lines are read. Checks the keys of the admin endpoint together.
Result<void> complete_admin(const std::string& name, ConfigDraft& draft);

}  // namespace zabd::config
