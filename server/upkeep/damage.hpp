// What a server does, and tells its operator, about damage that no leader repairs.
#pragma once

#include "base/result.hpp"
#include "core/core.hpp"
#include "server/config/config.hpp"

namespace zabd::server {

/// If the damage is in a part that is not needed, writes the state anew and puts the former files into quarantine; the
/// start may then be repeated. Otherwise changes nothing, and returns `damage` with the advice for this server's role.
Result<void> mend_or_advise(const Config& config, const Error& damage);

/// For damage that a running server has found. On the io thread, which may change the members in `config`.
[[nodiscard]] std::string advice_while_running(const Config& config);

/// For a server that votes alone, has found damage, and has closed its data.
Result<void> save_from_memory(const Config& config, const core::Core& core);

}  // namespace zabd::server
