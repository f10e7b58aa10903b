// `zabd --status`: asks the server of a data directory for its role, whichever ports it has and whatever they demand.
//
// Protocol  The server sends one text to whoever connects (local_socket.hpp): the role as srvr names it, or nothing.
#pragma once

#include "base/result.hpp"
#include "server/local_socket.hpp"

#include <filesystem>
#include <functional>
#include <memory>
#include <string>

namespace zabd::server {

/// `role` returns an empty text while the server does not serve. nullptr: there is no socket, and a warning says so.
[[nodiscard]] std::unique_ptr<LocalDoor> answer_role_queries(boost::asio::io_context& io,
                                                             const std::filesystem::path& data_dir,
                                                             std::function<std::string()> role);

/// An error says why there is no role.
Result<std::string> ask_role(const std::filesystem::path& data_dir);

}  // namespace zabd::server
