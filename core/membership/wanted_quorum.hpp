// Whether the leader may make a change that its zabd.wantedMembersFile asks for.
//
// Rules     A file has no version, so a majority of the voters decides. Servers change one at a time, so the files
//           that a change has outvoted are too few to reverse it.
//           The vote is on one server's line, not on the whole file: files may differ in other lines for long, as in
//           a rolling upgrade of the Helm chart.
//           A voter whose file is missing or invalid objects, because the chart removes its file when in doubt.
// Effects   none.
#pragma once

#include "wire/server_lines.hpp"

#include <map>
#include <optional>
#include <set>
#include <string>

namespace zabd::core {

/// A voter that is in neither `files` nor `abstaining` is unreachable.
struct WantedFiles {
    std::set<ServerId> voters{};
    std::map<ServerId, wire::EnsembleLines> files{};  // without servers: missing or invalid
    std::set<ServerId> abstaining{};  // they lack the key or cannot be asked, and side with most of the files
};

/// Why `server` must not get `line` yet, or be removed if there is none. Empty: it may. The text names only ids.
[[nodiscard]] std::string objection_to_change(const WantedFiles& poll, ServerId server,
                                              const std::optional<wire::EnsembleServer>& line);

}  // namespace zabd::core
