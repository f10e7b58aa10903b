// What a leader does next about zabd.wantedMembersFile: one round, from the members, the record and the voters' files.
//
// Use       Store the record if it has changed. Only then try the changes in their order, until one succeeds, and begin
//           the next round.
// Rules     A change is of one server. It needs the leader's own file, a quorum of the files (wanted_quorum.hpp), and a
//           pending line in the record (wanted_record.hpp).
// Effects   none.
#pragma once

#include "core/membership/wanted_record.hpp"

#include <optional>
#include <string>
#include <vector>

namespace zabd::core {

struct WantedChange {
    ServerId server{};
    std::optional<wire::EnsembleServer> line{};  // nullopt: the server is removed

    /// "cannot add server.4 yet: " and the reason.
    [[nodiscard]] std::string refusal(const std::string& why) const;
};

/// The preferred first. No voter loses its vote before all wanted voters have theirs.
[[nodiscard]] std::vector<WantedChange> changes_towards(const wire::EnsembleLines& members,
                                                        const wire::EnsembleLines& wanted);

struct WantedStep {
    WantedRecord record;
    std::vector<WantedChange> changes{};
    std::string superseded{};  // see WantedRecord::why_superseded()
    std::string outvoted{};    // the refusal of the first change that lacks a quorum
};

/// `record` has followed `members`. `own` is the leader's file.
[[nodiscard]] WantedStep next_wanted_step(const wire::EnsembleLines& members, WantedRecord record,
                                          const WantedFiles& files, const wire::EnsembleLines& own);

}  // namespace zabd::core
