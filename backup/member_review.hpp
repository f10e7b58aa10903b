// What members tell each other of their states, and what one concludes about its own (docs/zab.md).
//
// Old copy  What a member has applied is committed and on its disk, so it never has less again. If it starts with less
//           than another member remembers of it, its directory was set back, and it may have lost transactions that it
//           acknowledged (hazard Z-15).
// Odd one   A member whose digest differs from that of a majority, which agrees within itself, has the wrong tree.
// Effects   none. Time passes in rounds.
#pragma once

#include "base/ids.hpp"
#include "core/status.hpp"

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::backup {

/// How far a member has come.
struct Standing {
    std::int64_t ensemble = 0;
    std::int64_t epoch = 0;  // the current one. 0: not known
    Zxid zxid{};

    static void fields(auto& self, auto&& visit) { visit(self.ensemble, self.epoch, self.zxid); }
};

struct MemberReport {
    Standing receiver{};  // as it last reported itself
    Standing sender{};    // applied; empty while it does not serve
    std::int64_t digest = 0;
    Zxid sample_zxid{};  // the last one at which all members keep their digest
    std::int64_t sample_digest = 0;
    bool confirmed = false;  // a majority has the sender's digest
    bool damaged = false;    // the sender's files are

    static void fields(auto& self, auto&& visit) {
        visit(self.receiver, self.sender, self.digest, self.sample_zxid, self.sample_digest, self.confirmed,
              self.damaged);
    }
};

/// For the end of a frame on the election port.
[[nodiscard]] std::string report_trailer(const MemberReport& report);
/// Removes it from the frame. nullopt: there is none.
std::optional<MemberReport> cut_report(std::string_view& frame);

/// `start`: the current epoch and the end of the log when this member started.
[[nodiscard]] bool is_old_copy(const Standing& start, const MemberReport& report);

class MemberReview {
public:
    static constexpr int kFreshRounds = 4;     // an older report does not count
    static constexpr int kPatienceRounds = 6;  // longer, so that two members with damage hear of each other first

    struct Own {
        Standing standing{};                        // empty while this member does not serve
        std::vector<core::DigestSample> digests{};  // ascending; the last one is of the present
        bool damaged = false;
        std::set<ServerId> voters{};  // empty: a majority may be no quorum, so nothing is repaired
    };

    explicit MemberReview(ServerId self) : self_(self) {}

    void on_report(ServerId from, const MemberReport& report);
    void next_round(Own own);
    [[nodiscard]] MemberReport report_for(ServerId receiver) const;

    /// Members whose digest was ours, or was not, at the last zxid that could be compared; and that zxid.
    [[nodiscard]] std::map<ServerId, Zxid> agreeing() const { return compared(true); }
    [[nodiscard]] std::map<ServerId, Zxid> differing() const { return compared(false); }
    /// This member is damaged or the odd one, and a majority without it is well.
    [[nodiscard]] bool needs_repair() const { return rounds_to_repair_ <= 0; }

private:
    struct Peer {
        Standing remembered;
        MemberReport report;
        int age_rounds = 0;
        Zxid compared_at;
        std::optional<bool> agrees;
    };

    [[nodiscard]] std::map<ServerId, Zxid> compared(bool agrees) const;
    [[nodiscard]] bool serves_with_us(const Peer& peer) const;
    void compare(Peer& peer, Zxid zxid, std::int64_t digest) const;
    [[nodiscard]] bool is_majority(bool (*counts)(const Peer&), std::size_t own_votes = 0) const;

    ServerId self_;
    Own own_;
    std::map<ServerId, Peer> peers_;
    int rounds_to_repair_ = kPatienceRounds;
};

}  // namespace zabd::backup
