// The operator token of a server without a configuration file. ops/local_token.hpp says how zabctl finds it.
//
// Errors    Failures are only warnings: the server must start without a token too, as on a full disk.
#pragma once

#include "server/config/config.hpp"
#include "server/system/local_socket.hpp"

#include <cstdint>
#include <filesystem>
#include <memory>

namespace zabd::admin {

/// If the configuration asks for a local token, loads it from the data directory, which this process must have locked.
/// Generates a new token if the file is missing, invalid, or accessible to other users.
[[nodiscard]] server::Config with_local_token(server::Config config);

/// For a result of with_local_token(). Empty: it has no such token.
[[nodiscard]] std::filesystem::path local_token_file(const server::Config& config);

struct ServerPorts {
    std::uint16_t client = 0;
    std::uint16_t http = 0;
};
/// Listens on a local socket that tells zabctl where the token is. Destroy the result, which may be null, before the
/// HTTP port closes.
[[nodiscard]] std::unique_ptr<server::LocalListener> announce_local_token(boost::asio::io_context& io,
                                                                          const server::Config& config,
                                                                          ServerPorts ports);

}  // namespace zabd::admin
