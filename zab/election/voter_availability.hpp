// Tracks which voters take no part in an election, and why.
//
// - An election does not wait for a voter that is unreachable, that abstains because its disk is stalled, or that
//   yields because it has just failed to lead.
// - A voter that votes for a server which is not a voter here has different server lines. This is only reported to the
//   operator.
// - Any message from a voter clears all these states. The caller then records what that message says.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "zab/election/bootstrap.hpp"
#include "zab/membership.hpp"

#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::zab {

class VoterAvailability {
public:
    /// `heard` has the last message of each voter. It and `membership` outlive this.
    VoterAvailability(ServerId self, const Membership& membership, const Bootstrap& heard)
        : self_(self), membership_(membership), heard_(heard) {}

    void note_activity(ServerId server);
    void note_abstains(ServerId voter);
    void note_yields(ServerId voter);
    void note_misconfigured(ServerId voter);
    /// The notice does not tell whether the voter stands aside, or has other lines.
    void note_data_notice(ServerId voter);
    /// True: the server was unreachable until now.
    bool link_up(ServerId server) { return unreachable_.erase(server) != 0; }
    void link_down(ServerId server) { unreachable_.insert(server); }

    [[nodiscard]] const std::set<ServerId>& unreachable() const { return unreachable_; }
    [[nodiscard]] bool unavailable(ServerId voter) const {
        return unreachable_.contains(voter) || abstaining_.contains(voter) || yielding_.contains(voter);
    }
    [[nodiscard]] std::vector<ServerId> other_voters() const;
    [[nodiscard]] std::set<ServerId> heard_with_history(Instant now) const;
    /// How other voters keep us from electing a leader, in complete sentences. `config_text`: our server lines.
    [[nodiscard, gnu::cold]] std::string why_no_leader(Instant now, std::string_view config_text) const;
    /// The part of it that also keeps voters from following us once we are elected. May be empty.
    [[nodiscard, gnu::cold]] std::string why_not_followed(std::string_view config_text) const;
    /// Which servers with data an empty server cannot join, as sentences that each begin with a space.
    [[nodiscard, gnu::cold]] std::string why_not_new(std::string_view config_text) const;

private:
    [[nodiscard]] bool misconfigured(ServerId voter) const;
    [[nodiscard]] std::vector<ServerId> with_other_lines(std::string_view config_text) const;
    [[nodiscard]] bool unheard(Instant now, ServerId voter) const;
    [[nodiscard]] std::vector<ServerId> voters_that(const std::function<bool(ServerId)>& predicate) const;

    ServerId self_;
    const Membership& membership_;
    const Bootstrap& heard_;
    std::set<ServerId> unreachable_;
    std::set<ServerId> abstaining_;
    std::set<ServerId> yielding_;
    std::set<ServerId> misconfigured_;
    std::set<ServerId> apart_;  // they have answered with a data notice
};

}  // namespace zabd::zab
