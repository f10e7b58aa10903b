// The operator token that a server generates if none is configured. ops/local_token.hpp says how zabctl finds it.
//
// Errors    Failures are only warnings: the server must start without a token too, as on a full disk.
#pragma once

#include "config/config.hpp"
#include "server/system/local_socket.hpp"

#include <cstdint>
#include <filesystem>
#include <memory>
#include <string>
#include <vector>

namespace zabd::admin {

/// If the endpoint has no operator token, loads one from the data directory, which this process must have locked.
/// Generates a new token if the file is missing, invalid, or accessible to other users. Call it before serving: it blocks.
[[nodiscard]] config::Config with_local_token(config::Config config);

/// For a result of with_local_token(). Empty: it has no such token.
[[nodiscard]] std::filesystem::path local_token_file(const config::Config& config);

/// A sentence for a caller who lacks the operator token. Empty: the server has none.
[[nodiscard]] std::string token_hint(const config::Config& config);

struct ServerPorts {
    std::uint16_t client = 0;
    std::uint16_t http = 0;
    std::vector<std::string> http_addresses{};
};
using TokenListeners = std::vector<std::unique_ptr<server::LocalListener>>;
/// Listens on local sockets that tell zabctl where the token is, if it is in a file. Destroy the result before the HTTP
/// port closes, and before `config`.
[[nodiscard]] TokenListeners announce_local_token(boost::asio::io_context& io, const config::Config& config,
                                                  const ServerPorts& ports);

}  // namespace zabd::admin
