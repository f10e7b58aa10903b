// The parts of the core, and how they are joined. Included by the core's own sources only.
//
//   client_sessions.hpp   clients: sessions, requests in order, replies, events
//          │ submits, asks
//          ▼
//   member.hpp            other servers: the role, links, what learners ask their leader
//          │ proposes, steps zab
//          ▼
//   pipeline.hpp          a transaction's path: prepared, proposed, logged, committed, applied
//          │ what was applied, and what zab asks for
//          ▼
//   Impl                  hands it back to the parts above
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "core/clients/client_sessions.hpp"
#include "core/core.hpp"
#include "core/ensemble/member.hpp"
#include "core/pipeline.hpp"
#include "znode/first_in_line.hpp"
#include "znode/reaper.hpp"

#include <cstdint>
#include <set>
#include <utility>

namespace zabd::core {

/// For how long writes have been in flight without any being applied, whatever holds them up: this server's disk, its
/// checkpoint, or the rest of the quorum.
class WriteProgress {
public:
    /// At every tick. `now` does not include pauses of the process.
    void measure(Instant now, Zxid applied, bool in_flight) {
        const bool moved = std::exchange(applied_, applied) != applied;
        if (!std::exchange(in_flight_, in_flight) || !in_flight || moved) since_ = now;
        stalled_ = now - since_;
    }

    [[nodiscard]] Millis stalled() const { return stalled_; }

private:
    Zxid applied_;
    bool in_flight_ = false;
    Instant since_{};
    Millis stalled_{0};
};

struct Core::Impl {
    Impl(const Options& options, Recovered recovered);

    // Time.
    void on(const TimeIs& time, Outputs& out);
    void on(const TimeSpent& spent, Outputs& out);
    void on(const RunDeferredWork&, Outputs& out);
    // Clients, peers and storage each have their part. The overloads are for inputs that concern other parts.
    void on(const OneOf<ClientInputs> auto& input, Outputs& out) { clients_.on(input, out); }
    void on(const OneOf<PeerInputs> auto& input, Outputs& out) { member_.on(input, out); }
    void on(const PeerBytes& bytes, Outputs& out);
    void on(const OneOf<StorageInputs> auto& input, Outputs& out) { pipeline_.on(input, out); }
    void on(const LogRecovered& recovered, Outputs& out);
    void on(const SnapshotInstalled& installed, Outputs& out);
    void on(const Backpressure& pressure, Outputs& out) { member_.on(pressure, out); }
    void on(const FilesChecked& checked, Outputs& out) { member_.on(checked, out); }
    // The operator.
    void on(const ResetStatistics& reset, Outputs& out) { clients_.on(reset, out); }
    void on(const RotateKey& rotate, Outputs& out);
    void on(const StepDown& request, Outputs& out) { pipeline_.step_zab(request, out); }

    /// Does the follow-up work that the last input has made possible, whichever input it was.
    void run_follow_ups(Outputs& out);
    /// The invariants of core.hpp, in O(1). An ordinary request has no follow-up work, and skips this too.
    void assert_step_complete();
    [[nodiscard]] bool has_work() const;

    void execute(zab::Output&& output, Outputs& out);
    void change_role(const zab::RoleChanged& changed, Outputs& out);
    void applied(const Applied& applied, Outputs& out);

    void grant_shares(Outputs& out);
    void start(Outputs& out);
    [[nodiscard]] bool may_expire() const;
    void expire_sessions(Outputs& out);
    void reap(Outputs& out);
    [[nodiscard]] bool may_reap() const;
    void submit_reaping(std::string_view path, Outputs& out);

    Options options_;
    Now now_;
    Status status_;  // its counters
    Work work_;
    Pipeline pipeline_;
    Member member_;
    ClientSessions clients_;
    znode::FirstInLine first_in_line_{pipeline_.zxid_applied()};
    znode::Reaper reaper_;
    WriteProgress progress_;

    int shares_left_ = 0;   // of the RunDeferredWork in progress
    bool started_ = false;  // the first TimeIs has come: recovery is over
    Instant started_at_;
    std::pair<std::uint64_t, Zxid> last_position_;  // snapshots installed and zxid applied, as last asserted
    std::set<SessionId> expired_here_;              // sessions whose end this leader has proposed
};

}  // namespace zabd::core
