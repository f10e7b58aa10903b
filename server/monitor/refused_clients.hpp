// The log lines about refused clients. Pure: they depend only on the arguments.
#pragma once

#include "core/core.hpp"
#include "net/client_server.hpp"
#include "server/monitor/log_rate_limiter.hpp"

#include <optional>
#include <string>

namespace zabd::server {

/// The kind under which LogRateLimiter counts the refusal.
[[nodiscard]] LogTopic kind_of(const net::Refusal& refusal);
[[nodiscard]] std::string text_of(const net::Refusal& refusal, const net::ServerOptions& limits);

/// nullopt: the event is not about a refused client, or the refusal is usual because the session has ended.
[[nodiscard]] std::optional<LogTopic> refusal_of(const core::Event& event);
/// `applied`: the last transaction in this server's tree. `member`: this server belongs to an ensemble.
[[nodiscard]] std::string refusal_text(const core::Event& event, Zxid applied, bool member);

[[nodiscard]] std::string text_of(const core::LimitHit& hit);

}  // namespace zabd::server
