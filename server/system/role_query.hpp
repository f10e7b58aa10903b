// `zabd --status`: asks the server of a data directory for its role, independently of its ports and their
// authentication.
//
// Format    The server sends one text to whoever connects (local_socket.hpp): the role as srvr names it, or nothing. A
//           second text has the ids of the port problems with which it has started, a line each.
//           A third has the numbers of its ports, a line each. A fourth has the warnings about
//           files that hang, a line each, and a fifth why it does not serve. 0.6.0 sends neither.
#pragma once

#include "base/result.hpp"
#include "config/config.hpp"
#include "server/system/local_socket.hpp"

#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace zabd::server {

using PortNumbers = std::set<std::uint16_t>;

/// `role` fails with the reason while the server does not serve. nullptr: there is no socket, and a warning says so.
/// `config` must outlive the listener.
[[nodiscard]] std::unique_ptr<LocalListener> answer_role_queries(boost::asio::io_context& io,
                                                                 const config::Config& config,
                                                                 const std::vector<config::PortProblem>& problems,
                                                                 std::function<Result<std::string>()> role,
                                                                 std::function<PortNumbers()> ports);

/// An error says why there is no role. Logs the server's warnings about files that hang.
Result<std::string> ask_role(const std::filesystem::path& data_dir);
/// The ports of the running server. Empty: none runs, or it does not say.
[[nodiscard]] PortNumbers ask_ports(const std::filesystem::path& data_dir);
/// For a hot restart: the first of `problems` that the running server has not started with. nullopt also if it does not
/// say.
[[nodiscard]] std::optional<config::PortProblem> first_new_problem(const std::filesystem::path& data_dir,
                                                                   const std::vector<config::PortProblem>& problems);

}  // namespace zabd::server
