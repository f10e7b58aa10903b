// What `zabd join` asks of the running ensemble.
//
// It runs zabctl with the member's installed zabctl.conf. That tests the operator's own tool, and an error names a
// command that can be repeated by hand.
#pragma once

#include "base/ids.hpp"
#include "base/result.hpp"
#include "programs/setup/programs.hpp"
#include "wire/server_lines.hpp"

#include <optional>
#include <ostream>
#include <set>
#include <string>

namespace zabd::setup {

inline constexpr int kNoNode = 5;  // exit codes of zabctl
inline constexpr int kNodeExists = 6;
inline constexpr int kNotAllowed = 9;
inline constexpr int kCredentialEnded = 14;

/// Runs zabctl with another login, such as "token:TOKEN", which stays out of its arguments.
Result<Finished> zabctl_as(const std::string& auth, const wire::EnsembleLines& servers, Words words);

/// Asks any of `servers`. Fails if none serves within zabctl's timeout.
Result<wire::EnsembleLines> ask_members(const wire::EnsembleLines& servers);

/// Continues a change that was interrupted.
Result<void> add_member(const std::string& line, std::optional<ServerId> replaced, std::ostream& out);

/// Creates the nodes of the clients' tenants. Adds a missing tenant if that can shut nobody out and undo no removal: its
/// subtree does not exist, other tenants do, and none was ever removed. For the others, and for an open root, it prints
/// one command line.
Result<void> protect_clients(const std::set<std::string>& clients, std::ostream& out);

/// Lets this machine's server write to its archive.
Result<void> archive_now(const std::string& http_endpoint, const std::string& token);

/// Whether it is good or not.
Result<void> print_status(std::ostream& out);

}  // namespace zabd::setup
