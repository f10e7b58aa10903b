// Compares the members in force with what the files ask for, and with each other.
//
// Effects   none.
// Rules     The warnings are for the health record, so they name servers by id, and no address or path. An empty text
//           means that there is nothing to warn of.
#pragma once

#include "base/result.hpp"
#include "wire/server_lines.hpp"

#include <set>
#include <string>

namespace zabd::config {

/// `file`: the lines of zoo.cfg or its dynamic file.
[[nodiscard]] std::string overruled_lines_warning(const wire::EnsembleLines& members, const wire::EnsembleLines& file);

/// `wanted`: the result of read_wanted_members(). `objection`: why the leader does not act, if known.
[[nodiscard]] std::string wanted_file_warning(const wire::EnsembleLines& members,
                                              const Result<wire::EnsembleLines>& wanted,
                                              const std::string& objection = {});

/// For a server that accepts only TLS: names the members that offer plaintext to other machines.
/// `announced`: servers that say so themselves, because a clientPort key shows in no line.
[[nodiscard]] std::string plaintext_members_warning(const wire::EnsembleLines& members,
                                                    const std::set<ServerId>& announced = {});

inline constexpr const char* kWithheldPortWarning =
    "the plaintext port in this member's stored line stays closed, because its files have none. Before a restart, "
    "remove the port with zabctl reconfig, or add it to the files";

}  // namespace zabd::config
