// The nemesis: injects faults at random times and ends them again. Which kinds, and how often, differs from seed to
// seed, because rare faults meet states that frequent faults would never let arise.
//
// Time      Half of the faults last about as long as one of the servers' timeouts, where a little more or less matters.
// Rules     The disks of an ensemble are lost or corrupted only for a minority of the voters. A disk is lost again only
//           after a leader has restored its history; otherwise no server could promise anything. A disk is set back to
//           an older image only while all other disks hold what it held. Then no new fault begins until that server has
//           caught up. A standalone server never gets a lost or stale disk, because it cannot detect one.
#pragma once

#include "tests/sim/server.hpp"
#include "tests/sim/stage.hpp"

#include <cstdint>
#include <set>
#include <vector>

namespace zabd::sim {

class World;

class Nemesis {
public:
    Nemesis(World& world, Duration course);

    /// Replaces the kinds of faults that were drawn for this run.
    void only_hang_disks() { actions_ = {Action::kHangDisk}; }
    void start();
    /// One more fault.
    void act_after(Duration wait);
    /// Ends all faults and begins no new ones.
    void heal();
    /// Called before a server restarts. Its disk or its power may fail during the recovery.
    void before_start(Server& server);
    /// The log on the server's disk was corrupted, so the server may refuse to start.
    [[nodiscard]] bool corrupt() const { return corrupt_; }

private:
    enum class Action : std::uint8_t {
        kKill,
        kCutPower,
        kCutPowerSoon,
        kStop,
        kPause,
        kSlowCpu,
        kStallClock,
        kSetClock,
        kSlowSyncs,
        kFailSync,
        kFillDisk,
        kHangDisk,
        kShortMemory,
        kRewrite,
        kHotRestart,
        kOperate,
        kEmptyDisk,
        kFailScrub,
        kOldImage,
        kCutFromPeers,
        kCutFromClients,
        // of the whole ensemble
        kKillAll,
        kCutPowerOfAll,
        kRollingRestart,
        kPartition,
        kDelayPeers,
        kLosePackets,
        kNarrow,
        kSilence,
        kResetPeers,
        kBlockPorts,
        kStrandWrite,
        kPoison,
        // of a client
        kDelay,
        kClog,
        kOneWayCut,
        kHalfOpen,
        kReset,
        kStorm,
        kAbandon,
        kCloseSession,
        kDamage,
    };
    static constexpr std::size_t kActions = static_cast<std::size_t>(Action::kDamage) + 1;

    void wait();
    void act();
    void act_on(Server& server, Action action);
    void act_on_all(Action action);
    void act_between(ServerId one, ServerId other, Action action);
    void partition();
    void cut_from_peers(Server& server);
    void cut_from_clients(const Server& server);
    void hang_disk(Server& server);
    void shorten_memory(Server& server);
    void fail_scrubs(Server& server);
    /// Sends one of the operator's commands.
    void operate(Server& server);
    void strand_write();
    void poison();
    /// Of a fault: mostly short within these bounds, or near a timeout.
    [[nodiscard]] Duration length(Duration low, Duration high);
    void kill_all(bool power);
    void restart_in_turn(std::size_t next);
    void empty_disk(Server& server);
    void put_old_image_back(Server& server);
    /// True while a server whose disk was set back has to catch up: no new fault may begin.
    [[nodiscard]] bool calm();
    /// Whether the server's disk may be lost now. If so, the server counts as one that has lost its disk.
    [[nodiscard]] bool may_lose_disk(Server& server);
    void act_on_client(Action action);
    void damage(Server& server);
    void set_clock(Server& server);
    /// Its disk, or at times those of all members, which fill at the same pace.
    void fill_disks(Server& server);
    void fill(Server& server, Duration time);
    [[nodiscard]] std::optional<ErrorKind> judge(Server& server, DiskCall call);

    World& world_;
    Stage& stage_;
    std::vector<Action> actions_;  // an action that is listed twice is twice as likely
    Duration interval_;
    bool started_ = false;
    bool healed_ = false;
    bool corrupt_ = false;
    std::set<ServerId> disks_lost_;
    bool catching_up_ = false;
    std::uint64_t syncs_to_fail_ = 0;
    std::uint64_t failing_read_ = 0;  // counts down the calls that change nothing. 0: none fails
};

}  // namespace zabd::sim
