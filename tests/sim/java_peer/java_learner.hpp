// ZooKeeper's follower, from the connection to its leader until it loses that leader.
//
// Source    ZooKeeper's Learner and Follower, 3.8. Before 3.8.5 (`early_acks`) it acknowledges NEWLEADER while the
//           history is still being written to the disk; later versions make the history durable first.
// Errors    ZooKeeper's known bugs are included. A COMMIT between NEWLEADER and UPTODATE, for a proposal sent before
//           NEWLEADER, breaks its connection. A COMMIT for any proposal but the oldest ends its process.
#pragma once

#include "base/ids.hpp"
#include "tests/sim/time.hpp"
#include "wire/packet_splitter.hpp"
#include "wire/snapshot_stream.hpp"
#include "zab/events.hpp"

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <string_view>

namespace zabd::sim {

class JavaPeer;

class JavaLearner {
public:
    JavaLearner(JavaPeer& peer, ServerId leader) : peer_(peer), leader_(leader) {}

    void begin();
    void on_opened(LinkId link);
    void on_unreachable();
    void on_bytes(LinkId link, std::string_view bytes);
    void on_closed(LinkId link);
    void on_synced(Zxid zxid);
    [[nodiscard]] ServerId leader() const { return leader_; }
    [[nodiscard]] bool serving() const { return phase_ == Phase::kFollowing; }

private:
    enum class Phase : std::uint8_t {
        kDialling,
        kInfoSent,
        kEpochAcked,
        kReceiving,
        kSyncing,
        kAcked,
        kFollowing,
        kOver
    };

    void send(wire::PacketType type, Zxid zxid, Bytes data = {});
    void take_all();
    void take(const wire::QuorumPacket& packet);
    void handle_leader_info(const wire::QuorumPacket& packet);
    void take_opening(const wire::QuorumPacket& packet);
    void take_snapshot();
    void handle_commit_in_sync(Zxid zxid);
    void handle_new_leader();
    void ack_new_leader();
    void handle_up_to_date();
    void log(const LogRecord& record);
    void commit(Zxid zxid);
    void answer_ping(Zxid zxid);
    void look_out();
    void fail(const std::string& why);
    /// Closes the connection because of an error of the leader. A Violation, unless the leader is a ZooKeeper server
    /// too.
    void break_off(const std::string& why);

    JavaPeer& peer_;
    ServerId leader_;
    Phase phase_ = Phase::kDialling;
    LinkId link_{};
    wire::PacketSplitter splitter_{std::size_t{4} << 20};
    bool blocked_ = false;  // its thread waits for the disk
    Time heard_{0};
    Epoch epoch_ = 0;

    wire::SnapshotDecoder snapshot_{std::size_t{4} << 20};
    Zxid snapshot_zxid_{};
    bool installs_ = false;  // a snapshot came
    bool to_log_ = false;    // transactions committed during synchronisation have to be logged first
    std::deque<LogRecord> not_logged_;
    std::deque<Zxid> committed_;     // during synchronisation
    std::deque<LogRecord> pending_;  // logged or being logged, and not committed
    std::deque<Zxid> acks_held_;
    std::map<SessionId, std::int32_t> touched_;
};

}  // namespace zabd::sim
