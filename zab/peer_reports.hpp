// The state reports that members exchange, and what this member concludes from them about its own data
// (docs/internals/zab.md).
//
// - A report tells its receiver the receiver's last position that the sender knows, which exposes a rollback.
// - If a majority with the same history agrees on a digest and this member has another, its tree has diverged.
// - A server that reports is zabd, so it has Keeper's operations, and it says whether it enforces tenants. If this
//   process has had no report from it, the leader's word counts, then the hard state, and last the word of any other
//   member, which may have been down for long.
//
// Effects   none. Time passes in rounds.
#pragma once

#include "base/hard_state.hpp"
#include "base/ids.hpp"
#include "wire/member_report.hpp"
#include "zab/events.hpp"

#include <map>
#include <optional>
#include <set>
#include <vector>

namespace zabd::zab {

class PeerReports {
public:
    static constexpr int kFreshRounds = 4;        // an older report does not count
    static constexpr int kRepairDelayRounds = 6;  // longer, so that two corrupt members hear of each other first
    static_assert(kRepairDelayRounds > kFreshRounds);

    struct Own {
        wire::HistoryPosition position{};     // empty while this member does not serve
        std::vector<DigestSample> digests{};  // ascending; the last one is of the present
        bool corrupt = false;
        std::set<ServerId> voters{};  // empty: a majority may be no quorum, so nothing is repaired
        wire::MemoryShares memory{};
    };

    explicit PeerReports(ServerId self, MemberSupport stored = {}, Support own = Support::kTenants);

    void on_report(ServerId from, const wire::MemberReport& report);
    /// After on_report(), if the report is from the leader under which this member serves.
    void on_leaders_report(const wire::MemberReport& report);
    void next_round(Own own);
    [[nodiscard]] wire::MemberReport report_for(ServerId receiver) const;

    /// How many members had our digest, or another one, at the last zxid that could be compared.
    [[nodiscard]] std::size_t count(bool agreeing) const;
    /// The members with a different digest, each with the zxid of the comparison.
    [[nodiscard]] std::map<ServerId, Zxid> differing() const;
    /// The memory budget that the server last reported, however long ago, because it must be able to rejoin. If this
    /// process has never heard from it, the budget that others have relayed. 0: unknown.
    [[nodiscard]] std::uint64_t state_bytes_max_of(ServerId server) const;
    /// The size of the server's state plus its free memory, as last reported. 0 unless the server serves with this one.
    [[nodiscard]] std::uint64_t memory_capacity_of(ServerId server) const;
    /// Whether each of `servers` has reported, however long ago. ZooKeeper never does.
    [[nodiscard]] bool all_have_reported(const std::set<ServerId>& servers) const;
    /// Whether the server is known to have that level.
    [[nodiscard]] bool supports(ServerId server, Support level) const;
    [[nodiscard]] const MemberSupport& member_support() const { return support_; }
    /// This member is corrupt or has diverged, and a majority without it is healthy.
    [[nodiscard]] bool needs_repair() const { return rounds_to_repair_ <= 0; }

private:
    struct Peer {
        wire::HistoryPosition remembered;
        wire::MemberReport report;
        int age_rounds = 0;
        Zxid compared_at;
        std::optional<bool> agrees;
    };

    [[nodiscard]] bool serves_with_us(const Peer& peer) const;
    void compare(Peer& peer, Zxid zxid, std::int64_t digest) const;
    [[nodiscard]] bool is_majority(bool (*counts)(const Peer&), std::size_t own_votes = 0) const;

    ServerId self_;
    Own own_;
    std::map<ServerId, Peer> peers_;
    std::map<ServerId, std::uint64_t> relayed_budgets_;  // memory budgets
    MemberSupport support_;
    int rounds_to_repair_ = kRepairDelayRounds;
};

}  // namespace zabd::zab
