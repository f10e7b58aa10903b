// A member of a simulated ensemble that behaves towards its peers like a server of Apache ZooKeeper 3.8. It is an
// independent implementation of the protocol. It shares with zabd only the encoding of packets and the rules that turn
// requests into transactions.
//
// - The peer has no clients. All writes come from the clients of the zabd members.
// - What was written survives kill(), and what was synced survives cut_power(). A sync takes time, and does not begin
//   while the disk is held. Epochs are durable as soon as they are set, because ZooKeeper's server waits for that.
//
// Errors    where ZooKeeper's process would end, or would close a connection because of an error of the other side,
//           Violation is thrown.
#pragma once

#include "tests/sim/java_peer/fast_election.hpp"
#include "tests/sim/java_peer/java_tree.hpp"
#include "tests/sim/mesh.hpp"
#include "tests/sim/oracle.hpp"
#include "tests/sim/stage.hpp"
#include "wire/quorum.hpp"
#include "zab/events.hpp"
#include "znode/prepare.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace zabd::sim {

class JavaLearner;
class JavaLeader;

struct JavaOptions {
    ServerId id{};
    std::set<ServerId> voters;
    std::set<ServerId> javas;  // all ZooKeeper servers: an error between two of them is not zabd's fault
    Duration tick{};
    int init_limit = 10;  // ticks
    int sync_limit = 5;   // ticks
    std::string config_text;
    znode::PrepareOptions prepare;
    bool early_acks = false;       // as 3.8.0 to 3.8.4: acknowledges NEWLEADER before the history is durable
    Duration node_time{1};         // to write one node of a snapshot
    std::size_t window_max = 500;  // committed transactions kept for learners
    Duration sync_min{100};
    Duration sync_max{5000};
};

class JavaPeer final : private MeshEnd {
public:
    JavaPeer(Stage& stage, JavaOptions options, Mesh& mesh, History& history, Checkers& checkers);
    ~JavaPeer() override;

    // --- for the creator ---
    void start();
    void kill();
    void cut_power();
    /// While the disk is held, no sync begins.
    void hold_disk(bool held);
    [[nodiscard]] bool up() const { return up_; }
    /// Its role is established.
    [[nodiscard]] bool serving() const;
    [[nodiscard]] bool leading() const { return leader_ != nullptr; }
    [[nodiscard]] std::optional<ServerId> followed() const;
    std::function<void(std::string)> on_told;
    /// Gets the packets that are hidden from the checkers, because they are known to be false: early ACKs.
    std::function<void(ServerId to, const wire::QuorumPacket&)> on_untold_packet;
    std::function<void(const wire::Notification&)> on_notification;

    // --- what it holds ---
    [[nodiscard]] ServerId id() const { return options_.id; }
    [[nodiscard]] const JavaOptions& options() const { return options_; }
    [[nodiscard]] Epoch accepted_epoch() const { return disk_.accepted_epoch; }
    [[nodiscard]] Epoch current_epoch() const { return disk_.current_epoch; }
    [[nodiscard]] const std::vector<LogRecord>& log() const { return disk_.log; }
    [[nodiscard]] const JavaTree& tree() const { return tree_; }
    /// The last committed transactions; after a start, everything in the log.
    [[nodiscard]] const std::deque<LogRecord>& window() const { return window_; }

    // --- for its roles ---
    [[nodiscard]] Stage& stage() { return stage_; }
    [[nodiscard]] Time now() const { return stage_.queue.now(); }
    /// Runs the action only if the role still lasts then.
    void after(Duration wait, std::function<void()> action);
    void tell(const std::string& what);
    void dial(ServerId to) { mesh_.dial(id(), to); }
    void send(LinkId link, ServerId to, const wire::QuorumPacket& packet);
    void send_raw(LinkId link, std::string_view bytes) { mesh_.send(link, bytes); }
    void close(LinkId link) { mesh_.close(link); }
    void accept_epoch(Epoch epoch) { disk_.accepted_epoch = epoch; }
    void adopt_epoch(Epoch epoch) { disk_.current_epoch = epoch; }
    /// Writes a record to the log. The role is notified once the record is durable.
    void append(LogRecord record);
    /// Runs the action once everything appended so far is durable.
    void when_synced(std::function<void()> action);
    /// Applies a committed transaction.
    void apply(const LogRecord& record);
    /// The same for a transaction that never enters the log, because a snapshot will contain it.
    void apply_unlogged(const LogRecord& record);
    /// Removes the records after `zxid` from the log, and loads the state from the disk again.
    void truncate(Zxid zxid);
    /// A snapshot is about to arrive, and will fill the tree in memory.
    void begin_install() { tree_.clear(); }
    [[nodiscard]] JavaTree& installing() { return tree_; }
    void installed(Zxid zxid);
    /// Writes the state in memory as a durable snapshot. `installed`: it came from the leader, so the log's old records
    /// are discarded.
    void write_snapshot(bool installed);
    /// Reports to the checkers that everything up to the tree's zxid is committed.
    void notify_committed();
    void set_last(Zxid zxid) { tree_.last = zxid; }
    void established(Epoch epoch);
    /// Ends the role and looks for a leader again. `spoiled`: the state in memory is not on the disk.
    void look_again(const std::string& reason, bool spoiled = false);
    /// ZooKeeper's process would end here: throws Violation.
    [[noreturn]] void would_exit(const std::string& why);
    /// ZooKeeper would close the connection because of an error of `peer`: throws Violation if that is a zabd server.
    void blame(ServerId peer, const std::string& why) const;

private:
    struct Disk {
        Epoch accepted_epoch = 0;
        Epoch current_epoch = 0;
        std::optional<JavaTree> snapshot;
        std::vector<LogRecord> log;
        std::size_t synced = 0;  // records of the log that are synced
    };

    // MeshEnd
    [[nodiscard]] bool listens() const override { return up_; }
    [[nodiscard]] bool takes_learners() const override { return leader_ != nullptr; }
    [[nodiscard]] Duration patience() const override { return milliseconds(500); }
    void on_peer_opened(LinkId link, bool dialled, ServerId peer) override;
    void on_peer_unreachable() override;
    void on_peer_bytes(LinkId link, std::string bytes) override;
    void on_peer_closed(LinkId link) override;
    void on_peer_drained(LinkId) override {}
    void on_election(ServerId from, std::string payload) override;
    void on_election_link(ServerId, bool) override {}

    void load();
    void load_anew();
    void look();
    void follow(ServerId leader);
    void end_role();
    void go_down(bool power);
    void begin_sync();
    void finish_sync(std::size_t records);
    void forget_syncs();
    [[nodiscard]] DiskFacts disk_facts() const;
    void keep_in_window(const LogRecord& record);

    Stage& stage_;
    JavaOptions options_;
    Mesh& mesh_;
    Oracle oracle_;
    Disk disk_;
    bool disk_held_ = false;

    bool up_ = false;
    std::uint64_t life_ = 0;
    std::uint64_t role_ = 0;
    JavaTree tree_;
    std::deque<LogRecord> window_;
    FastElection election_;
    std::unique_ptr<JavaLearner> learner_;
    std::unique_ptr<JavaLeader> leader_;
    bool syncing_ = false;
    std::uint64_t sync_ = 0;  // number of the sync under way
    std::vector<std::pair<std::size_t, std::function<void()>>> wait_for_sync_;
};

}  // namespace zabd::sim
