// The members as the other voters list them. Without reconfiguration, the lists differ while a rolling restart adds or
// removes a voter.
//
// Rules     - If two lists differ by one voter, each majority of one overlaps each majority of the other. Then a quorum
//             by the leader's own list elects it. We do not hear a voter that only the leader lists, so we assume
//             its vote once the leader says that it leads. The leader may need us to establish its epoch.
//           - A new voter gets its data only from a leader. So while it is empty, a quorum by the list without it elects.
//           - A voter follows no leader that does not list it, if the lists differ by more. With that leader's history,
//             it could help to form a second quorum.
//           - A voter cannot follow a server that it does not list. While it looks for a leader, that server is
//             unlisted(), and ranks last.
// Effects   none. Time is an argument.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "zab/events.hpp"
#include "zab/membership.hpp"

#include <map>
#include <optional>
#include <set>
#include <string_view>

namespace zabd::zab {

class PeerMembers {
public:
    /// `ours` outlives this.
    PeerMembers(ServerId self, const Membership& ours) : self_(self), ours_(ours) {}

    /// `config_text`: our server lines.
    void on(Instant now, const ElectionMessage& message, std::string_view config_text);

    [[nodiscard]] bool elect(const std::set<ServerId>& voters, ServerId leader) const;
    /// The voter's list has other voters than ours, and we are not among them.
    [[nodiscard]] bool omits_us(ServerId voter) const;
    /// By the voters that have looked for a leader since that time.
    [[nodiscard]] std::set<ServerId> unlisted(Instant since) const;

private:
    struct List {
        Membership members;
        bool zabd = false;
        bool leads = false;
        std::optional<Instant> looked_at;
    };

    ServerId self_;
    const Membership& ours_;
    std::map<ServerId, List> lists_;  // only those with other quorums than ours
    std::set<ServerId> empty_;
};

}  // namespace zabd::zab
