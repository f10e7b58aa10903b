// What the voters' zabd.wantedMembersFile have asked for, and what of it is still to be done. The leader keeps it in a
// znode, so it outlives restarts, elections and emptied disks.
//
// Rules     - A server's line, or its absence, becomes pending when a quorum of the files changes to it
//             (wanted_quorum.hpp). The leader stores that before it acts, and acts only on pending lines.
//           - A line stops being pending once it is in force. So unchanged files never act twice.
//           - A reconfig that is no step towards the pending lines is a newer proposal, and cancels them all.
//           - Members that come from zoo.cfg again, as after a restore, begin a new record.
// Format    Three parts with an empty line between them: the lines asked for, the members as last seen, and the ids of
//           the pending servers.
// Effects   none.
#pragma once

#include "core/membership/wanted_quorum.hpp"
#include "wire/server_lines.hpp"

#include <optional>
#include <set>
#include <string>
#include <string_view>

namespace zabd::core {

class WantedRecord {
public:
    /// As if the files had asked for these members, and got them.
    explicit WantedRecord(const wire::EnsembleLines& members) : asked_(members), seen_(members) {}
    [[nodiscard]] static std::optional<WantedRecord> parse(std::string_view text);
    [[nodiscard]] std::string text() const;

    /// Call it with the committed members before any of the following.
    void follow(const wire::EnsembleLines& members);
    void accept(const WantedFiles& poll);

    /// Whether the leader may give `server` what `file` has for it.
    [[nodiscard]] bool is_pending(ServerId server, const wire::EnsembleLines& file) const;
    /// Which lines of `file` a newer reconfig overrules, with the remedy. Empty: none. It continues "The leader ".
    [[nodiscard]] std::string why_superseded(const wire::EnsembleLines& file) const;

private:
    [[nodiscard]] bool is_progress(const wire::EnsembleLines& members) const;
    void drop_fulfilled();

    wire::EnsembleLines asked_;
    wire::EnsembleLines seen_;
    std::set<ServerId> pending_;  // each differs between the two
};

}  // namespace zabd::core
