// A learner's link to its leader: sends packets and heartbeats, tracks when the leader was last heard, and records why
// the link failed.
//
// - A learner has one link. When that fails, the role ends, and a new election decides whom to follow.
// - A zabd leader sends ALIVE ten times a second, and we answer. Silence is measured twice: by the clock, and in
//   Replica::uptime(), which leaves out our own pauses.
// - While we load the leader's history, we send PINGs to a zabd leader to report progress, and only if there is some.
#pragma once

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "base/time.hpp"
#include "wire/quorum.hpp"
#include "zab/heartbeats.hpp"
#include "zab/lag.hpp"
#include "zab/replica.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace zabd::zab {

class LeaderLink {
public:
    /// We begin to dial. `replica` and `own_lag` outlive this.
    LeaderLink(const Replica& replica, const Lag& own_lag, ServerId leader, Instant now)
        : replica_(replica), own_lag_(own_lag), leader_(leader), heard_(now), progress_sent_(now) {}

    void open(Instant now, LinkId link);
    void send(wire::PacketType type, Zxid zxid, Bytes data, Outputs& out) const;

    /// A packet has come, or a part of one.
    void note_activity(Instant now);
    /// The leader has been waiting for our disk, so its silence until now does not count.
    void reset_timeout(Instant now) { heard_ = now; }
    /// The data of the leader's ALIVE.
    void on_alive(Instant now, std::string_view data, Outputs& out);
    /// The copy of an ALIVE from the election link. It proves nothing about the quorum link, so it does not reset the
    /// timeout.
    void on_heartbeat(Instant now, std::string_view data, Outputs& out);
    /// Requires sends_heartbeats().
    void send_touches(Instant now, std::string_view touches, Outputs& out);
    /// These two send only what is due.
    void send_alive(Instant now, Outputs& out);
    [[gnu::cold]] void report_progress(Instant now, Outputs& out);

    void fail(std::string why) { failure_ = std::move(why); }
    /// `what` continues a sentence that begins with the leader's name.
    [[gnu::cold]] void fail_by_leader(const std::string& what);
    [[gnu::cold]] void reject(const char* packet);

    [[nodiscard]] ServerId leader() const { return leader_; }
    /// kNone while we dial.
    [[nodiscard]] LinkId id() const { return id_; }
    [[nodiscard]] const std::optional<std::string>& failure() const { return failure_; }
    /// The leader has sent ALIVE, so it is zabd.
    [[nodiscard]] bool sends_heartbeats() const { return heartbeats_ && heartbeats_->heard_peer(); }
    /// The leader's newest ALIVE, which may have overtaken proposals.
    [[nodiscard]] const wire::Alive& last_alive() const { return last_alive_; }
    [[nodiscard]] Millis silent_for(Instant now) const { return now - heard_; }
    /// The last packet, in Replica::uptime().
    [[nodiscard]] Instant heard_uptime() const { return heard_uptime_; }
    /// See QuorumPeer::confirmed_at().
    [[nodiscard]] Instant confirmed_at(Instant now) const;

private:
    void process_heartbeats(Instant now, Outputs& out);
    [[nodiscard]] wire::Alive next_alive(Instant now) const;

    const Replica& replica_;
    const Lag& own_lag_;
    ServerId leader_;
    LinkId id_ = LinkId::kNone;
    Instant heard_;
    Instant heard_uptime_{};
    Instant alive_sent_{};
    Instant progress_sent_;
    ClockEcho echo_;
    std::optional<Heartbeats> heartbeats_;  // once the link is open
    wire::Alive last_alive_;
    std::optional<std::string> failure_;
};

}  // namespace zabd::zab
