// A server that votes alone has no other member to tell it that its data are an old copy, or have lost the end of their
// log. But its archive may know. If it served, it would give out zxids a second time, and spoil that archive.
#pragma once

#include "base/hard_state.hpp"
#include "base/result.hpp"
#include "server/config/config.hpp"

namespace zabd::server {

/// ErrorKind::kUnsupported, with advice, if more of this history was archived than up to `last`, the end of the log. An
/// archive that cannot be read within two seconds is not asked.
Result<void> check_not_set_back(const Config& config, const HardState& state, Zxid last);

}  // namespace zabd::server
