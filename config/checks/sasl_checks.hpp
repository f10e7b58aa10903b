// Checks the keys of SASL, for clients and between members, together, after the last line.
#pragma once

#include "config/draft.hpp"

namespace zabd::config {

/// After the last line: reads the JAAS file, and the keys that make sense only together.
Result<void> complete_sasl(const std::string& name, ConfigDraft& draft);

}  // namespace zabd::config
