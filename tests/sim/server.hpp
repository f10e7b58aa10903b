// A simulated server. The core with its driver, the storage without its threads, and the shells' decisions
// (server/policy) are the production code; time, disk and links are simulated. It stands in for the event loop and the
// storage's threads.
//
// Order     The work of a storage thread takes virtual time, and is executed when that time is over. If a crash comes
//           first, the work is executed only up to some call in its middle.
// Errors    kill() ends the process, cut_power() the machine. A failed call of the disk ends the process as well;
//           on_death reports that. A full disk does not: the work is repeated, and a start that finds no space is kDied
//           without any effect, for the world to repeat.
// Time      The monotonic clock can stand still, and the wall clock can be set. Both are separate from the world's
//           clock.
#pragma once

#include "core/driver.hpp"
#include "server/policy/leader_throttle.hpp"
#include "server/policy/storage_sequencer.hpp"
#include "storage/log/commit_delay.hpp"
#include "tests/sim/checkers/feeds.hpp"
#include "tests/sim/checkers/transitions.hpp"
#include "tests/sim/mesh.hpp"
#include "tests/sim/oracle.hpp"
#include "tests/sim/packet_tap.hpp"
#include "tests/sim/stage.hpp"
#include "tests/sim/store.hpp"
#include "wire/frame.hpp"

#include <algorithm>
#include <array>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::sim {

class Server;

/// What the servers' sockets do. Implemented by the links.
class Network {
public:
    virtual ~Network() = default;
    virtual void send(const Server& from, ConnectionId connection, std::string_view bytes) = 0;
    /// Closes the connection after everything sent before.
    virtual void close(const Server& from, ConnectionId connection) = 0;
    /// All connections of the server are gone. `power`: the machine lost power, so the other ends are not told.
    virtual void server_down(const Server& server, bool power) = 0;
};

struct ServerOptions {
    core::Options core;
    StoreOptions store;
    Duration sync_min{100};
    Duration sync_max{5000};
    /// A sync of the log covers the records that waited when it began, up to about so many bytes. 0: it covers all that
    /// wait when it ends.
    std::uint64_t sync_bytes_max = 0;
    std::uint64_t backlog_bytes_max = UINT64_MAX;  // see server::LeaderThrottle
    bool slow_readers = false;   // clients take their output late, and the send buffers are full now and then
    Duration turn_max{0};        // inputs that come up to so long after a batch share the next one. 0: each has its own
    Duration usual_fsync{0};     // see storage::CommitDelay
    bool certificates = false;   // each client presents one
    bool local_clients = false;  // they connect as HTTP callers do
    Duration archive_time_max{0};                // for which a start reads the archive. 0: there is none
    std::optional<server::ReachLimits> reach{};  // nullopt: no log is kept for feeds
};

/// The defaults: there is none.
struct MemoryShortage {
    core::MemoryLeft left{};
    int pressure_percent = 0;
    bool delays_reads = false;  // requests stay in their sockets until the next tick
};

enum class Start { kServing, kDied, kRefused };

class Server final : private MeshEnd, private core::Driver::Host {
public:
    Server(Stage& stage, const ServerOptions& options, Network& network, Mesh& mesh, History& history,
           Checkers& checkers);

    // --- life ---
    Start start();
    /// Why a start was refused, or why the process ended.
    [[nodiscard]] const Error& reason() const { return reason_; }
    void kill();
    void cut_power();
    /// Accepts no more requests, answers those that it has, then ends and calls `on_stopped`.
    /// `rewrites`: it first writes its state anew from memory, as after its lock file was removed.
    void stop(std::function<void()> on_stopped, bool rewrites = false);
    /// A new process inherits the clients, unless the requests in flight take too long.
    void hot_restart();
    /// Chooses new values for the settings that an operator may change between two starts.
    void draw_settings();
    /// The members that zoo.cfg names at the next start.
    void set_file(const std::string& config_text) { options_.core.zab.config_text = config_text; }
    /// For the next start.
    void set_options(const core::Options& options) { options_.core = options; }
    [[nodiscard]] bool standalone() const { return options_.core.zab.config_text.empty(); }
    [[nodiscard]] bool up() const { return driver_ != nullptr; }
    [[nodiscard]] bool accepts() const { return up() && !draining_; }
    [[nodiscard]] ServerId id() const { return options_.core.zab.self; }
    [[nodiscard]] bool votes() const { return options_.core.zab.membership.votes(id()); }
    [[nodiscard]] const core::Options& options() const { return options_.core; }
    [[nodiscard]] bool member() const { return options_.store.member; }
    /// The process ended by itself. `power`: because its machine lost power.
    std::function<void(bool power)> on_death;
    /// What a start finds in the archive. If empty: nothing.
    std::function<core::ArchiveRead(const HardState& state, Zxid last)> read_archive;
    // For callers that print what happens; may be empty.
    std::function<void(ServerId to, std::string_view notification)> on_notification;
    std::function<void(const core::Event&)> on_event;
    std::function<void(Zxid zxid, const Bytes& txn)> on_append;  // the record is passed to the log

    // --- what goes wrong ---
    [[nodiscard]] Disk& disk() { return store_.disk(); }
    [[nodiscard]] Store& store() { return store_; }
    /// The disk is now empty or an older one, so earlier promises of this server no longer bind it.
    void disk_was_lost(bool empty);
    /// It may take its data for an old copy, until its disk is lost again.
    void allow_distrust() { set_back_ = true; }
    [[nodiscard]] Zxid zxid_durable() const { return disk_facts_.log_durable; }
    /// Which writes and syncs are held back. The data directory has all but the log.
    enum class DiskHold : std::uint8_t { kNone, kHardState, kDataDirectory, kLog, kAll };
    void hold_disk(DiskHold hold);
    void pause(Duration time);
    [[nodiscard]] bool paused() const { return stage_.queue.now() < paused_until_; }
    /// The end of the last fault of its process, clock or disk, as far as it is known now; or its start.
    [[nodiscard]] Time troubled_until() const;
    /// For faults that the server cannot see.
    void note_trouble(Duration time) { troubled_until_ = std::max(troubled_until_, stage_.queue.now() + time); }
    void slow_down(Duration time, Duration per_input);
    void slow_syncs(Duration time, Duration low, Duration high);
    /// Adds to every sync, until heal().
    void set_disk_latency(Duration latency) { disk_latency_ = latency; }
    void stall_clock(Duration time);
    /// Ends all of these faults.
    void heal();
    /// The input must own all its data.
    void command(core::Input command);
    void set_memory(const MemoryShortage& shortage);
    /// The scrubber reports corruption from now on, until the next start or heal().
    void fail_scrubs() { scrubs_fail_ = set_back_ = true; }
    void set_wall_clock(std::int64_t by_ms) { wall_offset_ms_ += by_ms; }

    /// Watches and reads the node, as an HTTP request does that waits for it.
    void look_up(std::string_view path);
    /// Gets nullopt for an error, and nothing if the process ends.
    using OnBatch = std::function<void(const std::optional<FeedBatch>&)>;
    /// A query that waits for a change does so for `wait`.
    void look_up(const core::SubtreeQuery& query, Caller caller, Duration wait, OnBatch done);
    /// The latest zxid after which one of its logs has begun.
    [[nodiscard]] Zxid log_begin_max() const { return log_begin_max_; }
    /// Once the barrier has passed, this server must have applied `acknowledged`.
    void add_read_barrier(Zxid acknowledged);
    [[nodiscard]] std::size_t barriers_passed() const { return barriers_passed_; }

    // --- links ---
    ConnectionId accept();
    void receive(ConnectionId connection, std::string bytes);
    void peer_closed(ConnectionId connection);

    [[nodiscard]] Now now();
    [[nodiscard]] const Oracle& oracle() const { return oracle_; }
    /// The checkers for this server only.
    [[nodiscard]] Checkers& own_checkers() { return oracle_.own(); }
    [[nodiscard]] core::Status status() const { return core().inspect().status(); }
    void check_invariants() const { core().check_invariants(); }
    [[nodiscard]] const core::Core& core() const { return driver_->core(); }
    [[nodiscard]] const HardState& hard_state() const { return disk_facts_.hard_state; }

private:
    struct Connection {
        wire::FrameSplitter splitter{1 << 20};
        bool paused = false;
        bool closing = false;
        std::string held;            // received, but not read yet
        std::size_t sent_bytes = 0;  // that the core has not been told of
    };
    struct Peer {
        ServerId server{};
        PacketTap tap;
        bool streaming = false;
        std::string unsent;  // until the next flush, and the end of a snapshot
        std::optional<Images> view;
        bool held = false;
        std::string unread;  // received while held
    };
    struct SubtreeLookup {
        OnBatch done;
        bool lagged = false;
    };
    struct Batch {
        std::size_t frames;
        std::size_t outputs_seen;  // by the oracle
    };
    enum class Job : std::uint8_t { kBatch, kSegmentJob, kCommit, kHardState, kDraft, kInstall };
    static constexpr std::size_t kJobs = static_cast<std::size_t>(Job::kInstall) + 1;

    // MeshEnd
    [[nodiscard]] bool listens() const override { return accepts(); }
    [[nodiscard]] bool takes_learners() const override { return accepts() && !standalone(); }
    void on_peer_opened(LinkId link, bool dialled, ServerId peer) override;
    void on_peer_unreachable() override;
    void on_peer_bytes(LinkId link, std::string bytes) override;
    void on_peer_closed(LinkId link) override;
    void on_peer_drained(LinkId link) override;
    void on_election(ServerId from, std::string payload) override;
    void on_election_link(ServerId peer, bool up) override;

    // core::Driver::Host
    Now begin_batch() override { return now(); }
    std::chrono::nanoseconds end_time_slice() override;
    [[nodiscard]] core::SendBufferUse send_buffers() const override { return {}; }

    void input(std::function<void()> action);
    void run_inputs();
    void tick();

    Result<void> recover();
    void look_at_archive(const core::Recovered& found, bool is_hot);
    void restore(const core::Input& input);
    void open_batch();
    void step(const core::Input& input);
    void report_pressure();
    void execute_outputs();
    void finish_batch();
    void flush();
    [[nodiscard]] bool delay_flush();
    void schedule_deferred_work();
    void read_client(ConnectionId id);
    void read_held_bytes();

    void observe_step();
    void observe_frames(const core::SendToClient& output, std::size_t from);
    void observe(const core::SendToClient& output) { observe_frames(output, 0); }
    void observe(const core::CloseClient& output) { oracle_.closed(output.connection); }
    void observe(const core::AppendToLog& output) { oracle_.appended(output.zxid, output.txn); }
    void observe(const core::TruncateLog& output) { oracle_.truncated(output.up_to); }
    void observe(const core::FinishInstall& output) { oracle_.replaced(output.zxid); }
    void observe(const core::Event& output) {
        if (output.kind == core::Event::Kind::kSessionExpired) oracle_.expired(output.session);
    }
    void observe(const core::ReadBarrierEnded& output);
    void observe(const core::LookupAnswered& output);
    void observe(const auto&) {}
    void observe_subtree(ConnectionId lookup, const core::SubtreeAnswer& answer);

    void execute(core::SendToClient& output);
    void execute(core::CloseClient& output);
    void execute(core::PauseClient& output);
    void execute(core::AwaitSent& output);
    void execute(const core::LimitHit&) {}
    void execute(core::AppendToLog& output);
    void execute(core::PutCheckpoint& output);
    void execute(core::TruncateLog& output);
    void execute(core::ReadLog& output);
    void execute(core::SaveHardState& output);
    void execute(core::DialLeader& output);
    void execute(core::KeepStandby& output);
    void execute(core::SendToPeer& output);
    void execute(core::CloseLink& output);
    void execute(core::SendElection& output);
    void execute(const core::WrongPeer& output) { mesh_.disown(id(), output.dialled); }
    void execute(core::OpenSnapshot& output);
    void execute(const core::AwaitDrained& output) { mesh_.await_drained(output.link); }
    void execute(core::StreamSnapshot& output);
    void execute(core::PutInstall& output);
    void execute(core::FinishInstall& output);
    void execute(core::DropInstall& output);
    void execute(core::DistrustData& output);
    void execute(core::Event& output);
    void execute(const core::MembersChanged&);
    void execute(const core::CheckLine& output);
    void execute(const core::CheckSaslToken& output);
    void execute(const core::LookupAnswered&) {}
    void execute(const core::ReadBarrierEnded&) {}

    void flush_link(LinkId link, Peer& peer);
    void stream_slice(LinkId link, std::string rest);
    void open_waiting_snapshots();
    void read_link(LinkId link);
    void await_disk();

    /// Executes the output if the sequencer admits it now.
    void sequence(auto& output) {
        if (sequencer_.admit(output)) write(output);
    }
    void write(core::AppendToLog& output);
    void write(core::PutCheckpoint& output);
    void write(core::TruncateLog& output);
    void write(core::SaveHardState& output);

    void flush_log();
    void fill_batch(std::uint64_t bytes_max = UINT64_MAX);
    void begin_jobs();
    void begin(Job job);
    void finish(Job job, std::uint64_t storage);
    Result<void> execute(Job job);
    void interrupt_jobs();
    [[nodiscard]] bool busy(Job job) const { return busy_[static_cast<std::size_t>(job)]; }
    [[nodiscard]] bool holds(Job job) const;
    [[nodiscard]] bool checkpoint_due();
    [[nodiscard]] Duration sync_time();
    void hear_of_log();
    void hear_of_checkpoint();
    void hear_of_hard_state(const HardState& state);
    void hear_of_install(Zxid zxid);
    void learn_disk_facts();
    void learn_generation(Zxid stands_at);
    [[nodiscard]] bool answers_before_sync() const {
        return stage_.planted.is(Bug::kAnswerBeforeSync) || stage_.planted.is(Bug::kAckBeforeDurable);
    }
    [[nodiscard]] bool tells_durable_early() const {
        return answers_before_sync() ||
               (stage_.planted.is(Bug::kEpochBeforeHistory) && !core().inspect().status().serving);
    }
    /// Planted bug: pretends that the leader has sent something.
    void hear_of_leader();
    void submit_report(const core::Input& report);
    void discard_log();

    void end_process(bool power);
    void drop_clients(bool power);
    void go_down(bool power);
    void die(const Error& error);
    [[nodiscard]] bool drained() const;
    void stop_if_drained();
    void hand_over_if_drained();
    Result<void> finish_storage();
    /// Runs the action only if the process is still running then.
    void after(Duration wait, std::function<void()> action);
    [[nodiscard]] Time free_at() const { return std::max({busy_until_, paused_until_, turn_until_}); }

    Stage& stage_;
    ServerOptions options_;
    Network& network_;
    Mesh& mesh_;
    Oracle oracle_;
    std::deque<Zxid> barriers_;
    std::size_t barriers_passed_ = 0;

    // The machine.
    Store store_;
    Duration clock_behind_{0};  // by which the monotonic clock is behind
    Time stalled_until_{0};
    Time stalled_from_{0};
    std::int64_t wall_offset_ms_ = 0;
    DiskHold disk_hold_ = DiskHold::kNone;
    Duration disk_latency_{0};
    Time slow_syncs_until_{0};
    Duration slow_sync_min_{0};
    Duration slow_sync_max_{0};
    Time troubled_until_{0};
    Zxid log_begin_max_;

    bool set_back_ = false;          // its disk is an older one than it had
    std::uint64_t generation_ = 0;   // of the storage, as last read
    std::optional<Zxid> replacing_;  // the zxid of the state that the next generation begins with

    // The process.
    std::uint64_t life_ = 0;
    std::unique_ptr<core::Driver> driver_;
    TransitionsChecker transitions_;
    std::optional<Batch> batch_;        // that is open
    std::size_t reply_bytes_seen_ = 0;  // of the last SendToClient, by the oracle
    std::vector<LogRecord> unflushed_;
    storage::CommitDelay commit_delay_;
    bool commit_timer_runs_ = false;
    Zxid zxid_observed_;        // applied before the step that is being observed
    Zxid zxid_flushed_;         // applied at the last flush()
    int pressure_percent_ = 0;  // as the core was last told
    MemoryShortage shortage_;
    bool scrubs_fail_ = false;
    std::map<ConnectionId, std::string> lookups_;  // their paths
    std::map<ConnectionId, SubtreeLookup> subtree_lookups_;
    bool goes_on_ = false;  // a RunDeferredWork is on its way
    bool buffers_full_ = false;
    std::uint64_t time_slices_ = 0;
    std::map<ConnectionId, Connection> connections_;
    std::uint64_t connection_last_ = 0;
    std::map<LinkId, Peer> peers_;
    DiskFacts disk_facts_;
    server::StorageSequencer sequencer_{nullptr};
    server::LeaderThrottle throttle_;
    std::array<bool, kJobs> busy_{};    // by Job
    std::uint64_t storage_number_ = 0;  // numbers log and checkpoint; results of jobs for older ones are ignored
    std::uint64_t commits_done_ = 0;
    std::optional<storage::SegmentJob> segment_job_;
    std::vector<StateImages> images_meanwhile_;  // received while a batch is being committed
    std::deque<LogRecord> unbatched_;            // wait for a later sync; see sync_bytes_max
    std::deque<HardState> hard_states_;          // to be saved
    std::uint64_t cuts_asked_ = 0;               // for the checkers, which do not rely on the sequencer
    std::optional<Zxid> install_;                // requested
    std::vector<LinkId> snapshots_wanted_;       // requested before there is a checkpoint
    std::deque<std::function<void()>> inputs_;   // wait for the process to be free
    bool wakes_ = false;
    Time busy_until_{0};    // because the processor is slow
    Time turn_until_{0};    // see ServerOptions::turn_max
    Time paused_until_{0};  // applies to all threads
    Time slow_until_{0};
    Duration per_input_{0};
    bool recovering_ = false;
    bool rewrites_ = false;  // when it has drained
    bool handing_over_ = false;
    std::vector<core::Input> inherited_;  // for the next start
    bool draining_ = false;
    bool deadlocked_ = false;  // planted bug: no more votes are sent
    std::function<void()> on_stopped_;
    Error reason_;
};

}  // namespace zabd::sim
