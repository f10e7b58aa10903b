// The parts of the core, and how they are joined. Included by the core's own sources only.
//
// Each layer calls only those below it. CoreImpl routes the inputs, and passes applied transactions and zab's outputs
// from the pipeline up to the other two.
//
//   clients/       connections, their requests in order, replies and watch events
//   ensemble/      this server's role, its links to other servers, and the requests that need the leader
//   pipeline.hpp   a transaction's path: prepared, proposed, logged, committed, applied
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "core/clients/clients.hpp"
#include "core/ensemble/read_barriers.hpp"
#include "core/ensemble/session_upkeep.hpp"
#include "core/ensemble/zab_outputs.hpp"
#include "core/first_tenants.hpp"
#include "core/pipeline.hpp"
#include "znode/first_in_line.hpp"
#include "znode/reaper.hpp"

#include <cstdint>
#include <span>
#include <string_view>
#include <utility>

namespace zabd::core {

/// For how long writes have been in flight without any being applied, whatever holds them up: this server's disk, its
/// checkpoint, or the rest of the quorum.
class WriteProgress {
public:
    /// At every tick. `now` does not include pauses of the process.
    void measure(Instant now, Zxid applied, bool in_flight) {
        if (!in_flight_ || !in_flight || applied != applied_) since_ = now;
        applied_ = applied;
        in_flight_ = in_flight;
        stalled_ = now - since_;
    }

    [[nodiscard]] Millis stalled() const { return stalled_; }

private:
    Zxid applied_;
    bool in_flight_ = false;
    Instant since_{};
    Millis stalled_{0};
};

struct CoreImpl {
    CoreImpl(const Options& options, Recovered recovered);

    // Time.
    void on(const TimeIs& time, Outputs& out);
    void on(const TimeSpent& spent, Outputs& out);
    void on(const RunDeferredWork&, Outputs& out);
    // Clients' inputs go to Clients, those of peers to zab, and those of storage to the Pipeline, unless listed.
    void on(const OneOf<ClientInputs> auto& input, Outputs& out) { clients_.on(input, out); }
    void on(const ReadBarrier&, Outputs&) { read_barriers_.add(); }
    void on(const OneOf<PeerInputs> auto& input, Outputs& out) { pipeline_.step_zab(input, out); }
    void on(const PeerOpened& opened, Outputs& out) { peers_.on(opened, out); }
    void on(const PeerClosed& closed, Outputs& out) { peers_.on(closed, out); }
    void on(const ElectionFrame& frame, Outputs& out) { election_.on(frame, out); }
    void on(const LineChecked& checked, Outputs& out);
    void on(const Inherited& inherited, Outputs& out);
    void on(const PeerBytes& bytes, Outputs& out);
    void on(const OneOf<StorageInputs> auto& input, Outputs& out) { pipeline_.on(input, out); }
    void on(const LogRecovered& recovered, Outputs& out);
    void on(const LogRead& read, Outputs& out);
    void on(const SnapshotInstalled& installed, Outputs& out);
    void on(const Backpressure& pressure, Outputs&) { router_.on(pressure); }
    void on(const FilesChecked& checked, Outputs&) { election_.on(checked); }
    void on(const MemoryLeft& left, Outputs&);
    void on(const PlaintextPort& port, Outputs&) { election_.on(port); }
    // The operator.
    void on(const ResetStatistics& reset, Outputs& out) { clients_.on(reset, out); }
    void on(const FileTokensRead& read, Outputs& out);
    void on(const CredentialUsed& used, Outputs&) { clients_.credentials().note_use(used.fingerprint, *used.use); }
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

    /// The kinds of deferred work, in the order in which RunDeferredWork does them.
    enum class Stage : std::uint8_t { kTransactions, kLearners, kClients, kCleanup };
    void run_stages(Outputs& out);
    void run(Stage stage, Outputs& out);

    void start(Outputs& out);
    void reap(Outputs& out);
    [[nodiscard]] bool may_reap() const;
    void submit_reaping(std::string_view path, Outputs& out);

    Options options_;
    Now now_;
    Status status_;  // its counters
    Work work_;
    QueueMeter meter_;
    LogTimes log_times_;
    MemoryLeft memory_left_;
    StateMemoryBudget memory_budget_{options_.zab.self, options_.state_bytes_max};
    session::Tracker sessions_{options_.zab.self, options_.zab.tick};
    Pipeline pipeline_;
    /// Each part copies it, with the access that its constructor asks for.
    EnsembleContext context_{options_,  now_,      memory_left_, memory_budget_, log_times_,
                             pipeline_, sessions_, meter_,       status_,        work_};
    ClientCallbacks callbacks_;
    MemberRole role_{context_};
    ElectionMessages election_{context_};
    Peers peers_;
    RequestRouter router_{context_, callbacks_, role_, peers_};
    SessionUpkeep upkeep_{context_, callbacks_, role_, router_};
    ZabOutputs zab_outputs_{context_, election_, peers_, router_};
    Clients clients_{context_, PipelineThrottle(pipeline_), role_, router_};
    FirstTenants first_tenants_{context_, role_};
    ReadBarriers read_barriers_{context_, role_, router_};
    znode::FirstInLine first_in_line_{pipeline_.machine().zxid_applied()};
    znode::Reaper reaper_;
    WriteProgress progress_;

    std::span<const Stage> stages_left_;  // of the RunDeferredWork in progress
    bool started_ = false;                // the first TimeIs has come: recovery is over
    Instant started_at_;
    std::pair<std::uint64_t, Zxid> last_position_;  // snapshots installed and zxid applied, as last asserted
};

}  // namespace zabd::core
