// Decides when a voter takes part in an election although its data prove nothing.
//
// Rules     A voter that is empty, or has a file copy, may have lost transactions that it acknowledged. So other voters
//           do not count it until it has synchronised (hazard Z-15). It takes part only if all voters are present, and
//           1. all are empty, and none contradicts for a while: they found an ensemble. No server may be known to have
//              data, or evidence of earlier data (evidence.hpp), be it a voter here or not;
//           2. all have copies: the newest leads, as a successor (succession.hpp);
//           3. others have a history, and none knows that it lost its own: it supports one of them. The leader decides
//              whether they are enough (leader/discovery.hpp).
//           A silent voter is waited for, however long it is down.
// Effects   none. Time is an argument.
//
// The evidence is the last message of each voter, which may be old: ZooKeeper's servers repeat their last message on a
// new link. So the leader checks again, by what its learners report about themselves.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "wire/election_packets.hpp"
#include "zab/events.hpp"
#include "zab/membership.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

namespace zabd::zab {

struct Vote {
    std::int64_t leader = wire::kNoVote;
    std::int64_t zxid = wire::kNoVote;
    std::int64_t epoch = wire::kNoVote;
    friend bool operator==(const Vote&, const Vote&) = default;
};
[[nodiscard]] Vote vote_of(const wire::Notification& notification);

/// A server with data tells so to an empty one, even if it does not vote with it: as a standalone server, an observer,
/// or because the other has not authenticated as a member. The answer is no vote, and reveals nothing else.
[[nodiscard]] bool might_found_ensemble(const wire::Notification& notification);
[[nodiscard]] inline wire::Notification data_notice() { return {.zabd = {{.established = true}}}; }

[[nodiscard]] inline bool has_copy(const wire::Notification& notification) {
    return notification.zabd && notification.zabd->copied;
}

class Bootstrap {
public:
    /// A voter that has been silent for so long counts as absent. Longer than the longest pause between two
    /// notifications of a looking voter.
    static constexpr Millis kAbsence{5000};

    Bootstrap(ServerId self, const Membership& membership) : self_(self), membership_(membership) {}

    /// We begin to look for a leader. Only the first call has an effect.
    void begin(Instant now);
    /// A vote that we can count.
    void on(Instant now, const ElectionMessage& message);
    /// Any message, from any server.
    void note_data(const ElectionMessage& message);

    enum class Verdict : std::uint8_t { kWait, kNew, kCopies, kSupport };  // the last three: cases 1, 2, 3 above
    /// `best`: kNew if our own server may found an ensemble, kCopies if it has a copy, else kSupport.
    [[nodiscard]] Verdict judge(Instant now, const std::set<ServerId>& unreachable, Verdict best);
    /// The servers that report a history, each with its server lines.
    [[nodiscard]] const std::map<ServerId, std::string>& with_data() const { return with_data_; }
    [[nodiscard]] bool history_exists() const { return !with_data_.empty(); }
    /// The empty servers that report evidence of earlier data.
    [[nodiscard]] const std::set<ServerId>& with_earlier_data() const { return with_earlier_data_; }
    [[nodiscard]] bool may_be_new() const { return with_data_.empty() && with_earlier_data_.empty(); }

    /// A voter has a restored or recovered state that is still unused, so it expects empty ones.
    [[nodiscard]] bool restored_voter_waits() const;
    /// The last message of each voter.
    [[nodiscard]] const std::map<ServerId, ElectionMessage>& messages() const { return messages_; }
    [[nodiscard]] Millis silent_for(Instant now, ServerId voter) const;
    [[nodiscard]] bool absent(Instant now, ServerId voter) const { return silent_for(now, voter) >= kAbsence; }

private:
    ServerId self_;
    const Membership& membership_;
    std::optional<Instant> begun_at_;
    std::map<ServerId, ElectionMessage> messages_;
    std::map<ServerId, Instant> heard_at_;
    std::map<ServerId, std::string> with_data_;
    std::set<ServerId> with_earlier_data_;
    std::optional<Instant> all_empty_since_;
};

}  // namespace zabd::zab
