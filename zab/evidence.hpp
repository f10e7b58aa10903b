// What a server learns at its start from outside its data directory: from its archives, and from data beside it.
//
// Rules     - Until its archives are read, a server may join a quorum that serves, but helps no other. It waits for
//             them only for EvidenceOptions::wait. What they show later still counts.
//           - An empty server has *earlier data* if a former directory lies beside its own, or if an archive has any
//             transaction. It then founds no ensemble (election/bootstrap.hpp).
//           - No server leads that is behind an archive: it would lose writes, and reuse their zxids.
//           - A standalone server has no election, so these rules alone decide whether it leads.
//           - A history is *replaced* if an archive shows that a successor began after its last file. A history that
//             was still being archived then has outlived that restore. A drill replaces nothing.
// Effects   none: succession.hpp acts on the verdicts. Time is Replica::uptime().
#pragma once

#include "zab/events.hpp"
#include "zab/replica.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace zabd::zab {

/// For each archive, the ends of the branches of our history.
class ArchiveEnds {
public:
    void add(std::vector<Branch> ends) { of_archives_.push_back(std::move(ends)); }
    [[nodiscard]] bool empty() const { return of_archives_.empty(); }
    /// As why_behind_archive(), for any of the archives.
    [[nodiscard]] std::string why_behind(const Branch& ours) const;
    /// An archive has only branches that have forked from ours.
    [[nodiscard]] bool contradict(const Branch& ours) const;

private:
    std::vector<std::vector<Branch>> of_archives_;
};

class Evidence {
public:
    /// `replica` outlives this.
    explicit Evidence(const Replica& replica);

    void start() { waits_until_ = replica_.uptime() + replica_.options().evidence.wait; }
    [[gnu::cold]] void on(const ArchiveRead& read);
    /// From here on, only what comes late can stop us.
    void begin_serving() {
        served_ = true;
        ends_ = {};
    }

    [[nodiscard]] bool awaits_archive() const { return has_unread_archive() && !is_overdue(); }
    [[nodiscard]] bool has_unread_archive() const { return reads_ < replica_.options().evidence.archives; }
    /// Changes whenever an election would go differently.
    [[nodiscard]] std::size_t revision() const { return awaits_archive() ? 0 : reads_ + 1; }
    [[nodiscard]] const ArchiveEnds& ends() const { return ends_; }
    [[nodiscard]] Zxid highest_archived() const { return highest_; }
    /// Why we found no ensemble, with the remedy, in complete sentences. Empty if we have records, or no earlier data.
    [[nodiscard, gnu::cold]] std::string earlier_data() const;
    /// Why a standalone server may not lead, in complete sentences. Empty: it may.
    [[nodiscard, gnu::cold]] std::string why_not_alone() const;

    /// Why our history must not serve any more, as the beginning of a sentence. Each finding is returned once.
    /// `in_role`: we serve, or are about to. `founded`: we have begun our history since our start, unasked.
    [[nodiscard]] std::string take_verdict(bool in_role, bool founded) {
        return successor_ || (in_role && !late_.empty()) ? judge(founded) : std::string();
    }

private:
    [[nodiscard]] bool is_overdue() const { return waits_until_ && replica_.uptime() >= *waits_until_; }
    [[nodiscard, gnu::cold]] std::string judge(bool founded);

    const Replica& replica_;
    std::optional<Instant> waits_until_;
    std::size_t reads_ = 0;
    bool served_ = false;
    Zxid highest_;
    ArchiveEnds ends_;                    // until we have served
    ArchiveEnds late_;                    // the same of archives that were overdue, until they are judged
    std::optional<HistoryId> successor_;  // until it is judged
};

}  // namespace zabd::zab
