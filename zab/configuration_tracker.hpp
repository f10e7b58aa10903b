// Tracks the ensemble's Configuration as this server knows it: the committed one, and a reconfiguration in progress.
//
// - The version of the committed configuration only grows. It may be newer than our log, because other servers report
//   theirs.
// - The proposed configuration comes from a reconfig transaction in our log that we do not know to be committed. Or
//   NEWLEADER announced it without such a transaction: the first version of an ensemble, or a change inside a
//   ZooKeeper's snapshot. There is one at most, because a leader proposes a change only when the one before is
//   committed.
// - A server's file may give its own address as 0.0.0.0, which no peer can dial. The peers' files have its real
//   addresses.
// - Without reconfiguration the members are those of the options, and every reconfig is ignored.
// - Members from a file need the consent of those that the ensemble has used before (member_lists.hpp).
//
// Source    Shraer, Reed, Malkhi, Junqueira: Dynamic Reconfiguration of Primary/Backup Clusters (2012);
//           docs/internals/zab.md.
#pragma once

#include "wire/server_lines.hpp"
#include "zab/configuration.hpp"
#include "zab/member_lists.hpp"
#include "zab/membership.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::zab {

struct Options;

class ConfigurationTracker {
public:
    /// Takes the newer of the options' members and the stored ones.
    ConfigurationTracker(const Options& options, std::string_view stored);

    /// The committed configuration in a text from stored(), or nullopt if it has no version.
    static std::optional<Configuration> committed_in(std::string_view stored);
    /// The part of stored() for a proposed change that is not in the log. It is valid alone, too.
    static std::string stored_change(const Configuration& members);

    [[nodiscard]] bool fixed() const { return fixed_; }
    [[nodiscard]] const Configuration& committed() const { return committed_; }
    [[nodiscard]] const std::optional<Configuration>& proposed() const { return proposed_; }
    [[nodiscard]] const Configuration& latest() const { return proposed_ ? *proposed_ : committed_; }
    /// The joint configuration: during a reconfiguration, a quorum needs a quorum of both the old and the new members.
    [[nodiscard]] const Membership& joint() const { return joint_; }
    /// Whose quorum we need to establish an epoch: joint(), and every list that may be in force. For a sole voter,
    /// members_conflict() decides instead.
    [[nodiscard]] Membership establishing() const;
    [[nodiscard]] const MemberLists& lists() const { return lists_; }
    /// committed(), unless that is from a file which the stored list overrules.
    [[nodiscard]] Configuration in_force() const;
    /// The proposed members, and the voters of the stored lists. They need links even if committed() lacks them.
    [[nodiscard]] std::map<ServerId, wire::EnsembleServer> further_servers() const;
    /// Whether the server may get data: it is a member, or a change of members names it. With fixed members, the file
    /// of any voter is such a change.
    [[nodiscard]] bool names(ServerId server) const;
    /// Grows with every change of committed() or proposed().
    [[nodiscard]] std::uint64_t revision() const { return revision_; }
    /// For the hard state: all that a start cannot find in the log. Fixed members have version 0.
    [[nodiscard]] std::string stored() const;

    /// Whether our committed configuration supersedes `config_text`, which is older and has different quorums. A server
    /// that uses it must not lead us.
    [[nodiscard]] bool supersedes(std::string_view config_text) const;
    /// Whether `config_text` is a sole voter's first membership, while ours has a version and other voters. Such a
    /// server has forgotten the ensemble and assigned that version itself.
    [[nodiscard]] bool is_stale_sole_voter(std::string_view config_text) const;

    /// The members of our file under their first version, with our addresses in place of a wildcard if we know them.
    [[nodiscard]] Configuration first_version(Zxid version) const;

    /// Learns our own addresses from the membership that another server uses.
    void note_own_line(std::string_view config_text);
    /// A transaction enters our log. If it has invalid members, nothing changes.
    Result<void> log(Zxid zxid, std::string_view txn);
    /// The log is cut after `up_to`.
    void truncate(Zxid up_to);
    void commit(Zxid up_to);
    /// Another server runs with these lines.
    void note_file(ServerId server, std::string_view config_text);
    /// These lines are the server's own file, and not those of its leader.
    void note_own_file(ServerId server, std::string_view config_text);
    /// We lead, and a quorum of establishing() has promised to follow. Unless our file is seconded, the list in force
    /// stays, and is joint() until end_leadership().
    void propose_file();
    void end_leadership();
    /// We lead by another list than our file's, but the next epoch would bring the file into force.
    [[nodiscard]] bool file_is_due() const { return overruled_ && file_is_seconded(); }
    /// The members for NEWLEADER.
    [[nodiscard]] std::string announcement() const;
    /// Takes the lists from the data of NEWLEADER.
    void follow_lists(std::string_view text);
    /// NEWLEADER has these members.
    void announce(Configuration members);
    /// The epoch of that NEWLEADER is established.
    void commit_announced();
    /// Another server knows these members to be committed.
    void learn(Configuration members);

private:
    [[nodiscard]] bool from_file() const { return fixed_ ? !committed_.text.empty() : committed_.version() == Zxid{}; }
    [[nodiscard]] bool file_is_seconded() const;
    [[nodiscard]] bool may_vote(ServerId server) const;
    void propose(std::optional<Configuration> members, bool logged);

    ServerId self_;
    std::optional<wire::EnsembleServer> own_line_;  // as another server has it, if ours has a wildcard
    bool fixed_;
    Configuration committed_;
    std::optional<Configuration> proposed_;
    bool logged_ = false;  // `proposed_` is a transaction in our log
    Membership joint_;
    MemberLists lists_;                                // empty unless from_file()
    std::set<ServerId> seconders_{self_};              // their files have the quorums of ours
    std::map<ServerId, std::set<ServerId>> in_files_;  // of the voters whose files differ from ours
    bool overruled_ = false;                           // we lead by the newest of `lists_`
    std::uint64_t revision_ = 0;
};

// Whether a server may start with the members of its configuration, given those that its data have recorded.
//
// Rules     A membership with a version changes only by a reconfig. One from a file changes with the file, unless the
//           new file omits a quorum of the old voters: that quorum could keep committing, which is split brain.
//           Servers are compared by number, because addresses may change. A file may add any number of voters.

/// Separates the committed from the announced membership in ConfigurationTracker::stored().
inline constexpr std::string_view kBeforeAnnounced = "\n\n";

struct ConfiguredMembers {
    ServerId self;
    Membership membership;                         // a standalone server is its only voter
    std::optional<wire::EnsembleLines> dynamic{};  // the lines, with reconfiguration
};

enum class MembersConflict {
    kNone,
    kQuorumLeftOut,
    kReconfigIgnored,  // other quorums than a reconfig has made, and reconfiguration is off
    kVersionReused,    // other lines under the recorded version
};

/// The committed part of ConfigurationTracker::stored(), with or without a version. No servers: nothing is recorded.
[[nodiscard]] wire::EnsembleLines recorded_members(std::string_view stored);
/// These, and then each former list that may still be in force.
[[nodiscard]] std::vector<wire::EnsembleLines> recorded_lists(std::string_view stored);
[[nodiscard]] MembersConflict members_conflict(const wire::EnsembleLines& recorded,
                                               const ConfiguredMembers& configured);

}  // namespace zabd::zab
