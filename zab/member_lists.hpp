// The member lists that may be in force, where the members come from files and have no version.
//
// Rules     The list in force is that of the last established leader. An edited file is only a proposal. It comes into
//           force if its server leads, and a quorum of the list in force seconds it by having the same voters in their
//           files. So a stale file undoes nothing: its server leads by the list in force.
//           To establish an epoch, a leader needs a quorum of each stored list. Learners store their leader's lists
//           with its epoch, and drop the former ones once it is established.
// Why safe  This is joint consensus, with NEWLEADER as its record. Whoever still goes by a former list needs a promise
//           from a server that has entered the later epoch, and discovery counts none from a newer history.
// Format    A line "former=" for each former list, with spaces between its lines; then the newest list.
#pragma once

#include "wire/server_lines.hpp"
#include "zab/membership.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace zabd::zab {

class MemberLists {
public:
    struct List {
        wire::EnsembleLines lines;
        Membership membership;
    };

    /// Skips lists without a voter.
    explicit MemberLists(std::string_view text = {});
    /// The text from its newest list on.
    [[nodiscard]] static std::string_view without_former(std::string_view text);

    /// We begin an epoch with this list.
    void propose(std::string_view config_text);
    /// The epoch is established. False: there was no former list.
    bool commit();

    /// The oldest comes first.
    [[nodiscard]] const std::vector<List>& all() const { return lists_; }
    /// The newest list, if it has other quorums than `ours`. Otherwise nullptr.
    [[nodiscard]] const List* overruling(const Membership& ours) const;
    [[nodiscard]] std::string former_text() const;

private:
    std::vector<List> lists_;  // no two have the same quorums
};

/// "server.1 server.2", for messages.
[[nodiscard]] std::string voters_text(const Membership& members);

}  // namespace zabd::zab
