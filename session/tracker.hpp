// The ensemble's sessions: which are open, at which member each is attached, and when each expires.
//
// A change of a session comes in through one call, which updates all parts:
//
//   Table         the open sessions and their timeouts. Replicated
//   Attachments   the member at which each client has last reconnected
//   OwnSessions   when this member has last heard its own clients
//   Expiry        the deadlines, on the leader
//
// Rules     Only the leader expires sessions. It hears its own clients, and its learners report theirs. A new leader
//           gives every session its full timeout (hazard Z-64). It also restarts the timeouts of a learner's sessions
//           if the learner is gone or its report is overdue: that learner may have answered their clients since
//           its last report. A timeout restarts at most once for each report or reconnect of its session, so a
//           learner that comes and goes keeps no session alive.
// Time      Sessions age by the session clock, which runs only while their clients could be heard.
// Invariant Only a leader has deadlines. A session is closing only while it is open or opening.
#pragma once

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "base/time.hpp"
#include "session/attachments.hpp"
#include "session/expiry.hpp"
#include "session/own_sessions.hpp"
#include "session/table.hpp"
#include "wire/quorum.hpp"

#include <boost/unordered/unordered_flat_map.hpp>

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <utility>

namespace zabd::session {

class Tracker {
public:
    /// A learner reports twice a tick, and its report is overdue after a tick. Members may have different ticks, so
    /// both times have bounds.
    static constexpr Millis kReportIntervalMax{250};
    static constexpr Millis kOverdueMin = 2 * kReportIntervalMax;
    static constexpr Millis kOverdueMax{2000};

    /// Sessions expire at multiples of `tick`.
    Tracker(ServerId self, Millis tick) : self_(self), tick_(tick), expiry_(tick) {}

    // --- applied transactions ---
    /// The session may be open already: its timeout is raised, a fuzzy snapshot has it, or ZooKeeper has upgraded a
    /// local session twice.
    void open(SessionId session, Millis timeout, bool zookeeper_password);
    void close(SessionId session);
    /// The client of an open session has reconnected.
    void attach(SessionId session, Attachment attachment);
    /// A checkpoint or a snapshot has these sessions. Their attachments are unknown.
    void restore(Table table);
    [[nodiscard]] Table release() && { return std::move(table_); }
    void accept_zookeeper_passwords() { table_.accept_zookeeper_passwords(); }

    // --- the leader's proposals, which count until they are applied or discarded ---
    void propose_open(SessionId session) { opening_.insert(session); }
    void propose_close(SessionId session) { closing_.insert(session); }
    /// `recorded`: a transaction will log the attachment. Otherwise it counts for as long as this server leads.
    void propose_attach(SessionId session, Attachment attachment, bool recorded) {
        attachments_.propose(session, attachment, recorded);
    }
    void discard_proposals();

    // --- roles and time ---
    /// Recovery is over, and this server is not standalone. From now on own() has the sessions that begin or are heard
    /// here.
    void join_ensemble() { in_ensemble_ = true; }
    struct Role {
        bool leads = false;
        bool saw_all_attachments = true;  // since this server last served
    };
    void begin_serving(Role role);
    void stop_serving();
    void advance_clock(Millis time) { clock_ += time; }

    // --- signs of life ---
    /// This server has heard the session's client, in any role or without one.
    void touch(SessionId session, Millis timeout);
    /// Learner: the sessions touched since the last call, encoded for the leader.
    [[nodiscard]] Bytes take_report() { return own_.take_report(); }
    /// Leader: the learner on this link has reported all sessions that it had heard.
    void note_report(LinkId link, std::span<const wire::SessionTouch> touches);
    /// Leader: the session lives for at least `timeout` from now. `link` leads to the session's member; kNone is this
    /// server.
    void renew(SessionId session, Millis timeout, LinkId link);
    /// Leader: the session's member says how much time it has left, which may be less than before.
    void resume(SessionId session, Millis left, LinkId link);
    /// Leader: a session that has a deadline lives for at least `timeout` from now.
    void extend(SessionId session, Millis timeout) { expiry_.extend(session, timeout, clock_); }
    /// Leader: the learner on this link will report the session, which may still be opening.
    void expect_reports(SessionId session, Millis timeout, LinkId link);
    /// Leader: the learner is gone or its report is overdue, so its sessions get their full timeouts.
    void learner_lost(LinkId link);

    // --- expiry, on the leader ---
    /// Queues the sessions whose deadlines have passed.
    void find_expired();
    [[nodiscard]] bool has_expired() const { return !expired_.empty(); }
    /// The caller proposes the end of this session. Skips the sessions that were heard meanwhile, or are closing.
    [[nodiscard]] std::optional<SessionId> take_expired();
    /// From take_expired() until the session's end is applied or discarded.
    [[nodiscard]] bool is_expiring(SessionId session) const { return expiring_.contains(session); }
    /// How many sessions this process has expired.
    [[nodiscard]] std::uint64_t expired_count() const { return expired_count_; }

    // --- queries ---
    /// The session is open or opening, and perhaps closing too.
    [[nodiscard]] bool knows(SessionId session) const { return table_.is_open(session) || opening_.contains(session); }
    /// The session may make requests: it is open or opening, and not closing.
    [[nodiscard]] bool accepts(SessionId session) const { return knows(session) && !closing_.contains(session); }
    /// The session is open with a shorter timeout, and no change of that is in flight.
    [[nodiscard]] bool would_raise(SessionId session, Millis timeout) const {
        return table_.is_open(session) && table_.all().at(session) < timeout && !opening_.contains(session);
    }
    [[nodiscard]] Instant clock() const { return clock_; }
    [[nodiscard]] const Table& table() const { return table_; }
    [[nodiscard]] const Attachments& attachments() const { return attachments_; }
    [[nodiscard]] const OwnSessions& own() const { return own_; }
    [[nodiscard]] const Expiry& expiry() const { return expiry_; }
    void check_invariants(std::size_t proposals_in_flight) const;

private:
    /// The learners that may be answering a session's client.
    struct Reporters {
        LinkId link{};
        Millis timeout{0};
        /// The previous learner, until `link` reports again. When a client moves, the old learner's last report may
        /// arrive after the new learner's first.
        LinkId former{};
    };

    ServerId self_;
    Millis tick_;
    bool in_ensemble_ = false;
    bool leads_ = false;
    Instant clock_{};
    Table table_;
    Attachments attachments_;
    OwnSessions own_;
    // Used only while this server leads.
    std::set<SessionId> opening_;
    std::set<SessionId> closing_;
    Expiry expiry_;
    std::deque<SessionId> expired_;
    std::set<SessionId> expiring_;
    std::uint64_t expired_count_ = 0;
    boost::unordered_flat_map<SessionId, Reporters> reporters_;
    std::map<LinkId, Instant> reported_at_;  // has every link of reporters_
};

}  // namespace zabd::session
