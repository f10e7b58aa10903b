// Whether this member may go on with the data that it has. It acts on what member_review.hpp concludes.
//
// Old copy  must not vote. Reports come before the notification that they are part of, so it knows before it has counted
//           a vote of the member that remembers more.
// Repair    of damaged files or of a tree that differs: once a day at most. Their cause may stay, and each one takes room.
// End       DistrustData comes once at most. From then on the member takes part in no election.
// Effects   none. Time is an argument.
#pragma once

#include "zab/events.hpp"
#include "zab/member_review.hpp"
#include "zab/replica.hpp"

#include <optional>
#include <set>
#include <string>

namespace zabd::zab {

class SelfCheck {
public:
    /// `replica` outlives this.
    explicit SelfCheck(const Replica& replica) : replica_(replica), review_(replica.options().self) {}

    /// The log is recovered.
    void start();
    void on(const ReportReceived& received, Outputs& out);
    /// Another kind of server may be at the end of the next link.
    void on(const ElectionLink& link) { reporting_.erase(link.peer); }
    /// A round of the review. Members that report get a report.
    void on(Instant now, const OwnData& own, bool serving, Outputs& out);

    [[nodiscard]] bool distrusts() const { return distrusts_; }
    [[nodiscard]] const MemberReview& review() const { return review_; }

private:
    [[nodiscard]] wire::Standing standing_at(Zxid zxid) const;
    [[nodiscard]] MemberReview::Own reviewed(const OwnData& own) const;
    void distrust(DistrustData verdict, Outputs& out);

    const Replica& replica_;
    MemberReview review_;
    std::optional<wire::Standing> start_;  // if this member had a history, until it has served
    std::set<ServerId> reporting_;
    bool distrusts_ = false;
};

}  // namespace zabd::zab
