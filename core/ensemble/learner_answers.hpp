// The up-to-date learners of this leader, and the answers that wait to be sent to them.
//
// Order     On each link, answers are sent in the order in which they were queued. Each follows the COMMIT or INFORM of
//           its bound (hazard Z-35). A learner may lag behind what is committed, so this is checked for each learner.
// Source    A ZooKeeper learner recognises the answer to a SYNC by its position: it must come directly after the COMMIT
//           of the last transaction that was proposed when the SYNC arrived. If a later COMMIT came first, the learner
//           would take that COMMIT for the answer.
#pragma once

#include "base/ids.hpp"
#include "zab/events.hpp"

#include <cstddef>
#include <deque>
#include <map>
#include <optional>
#include <utility>

namespace zabd::core {

class LearnerAnswers {
public:
    /// The learner has become up to date.
    void add(const zab::LearnerChanged& learner);
    void remove(LinkId link);
    void clear();
    [[nodiscard]] bool contains(LinkId link) const { return learners_.contains(link); }
    /// The learner is a ZooKeeper server.
    [[nodiscard]] bool is_zookeeper(LinkId link) const;
    /// The learner has announced the operations of wire/keeper.hpp in its handshake.

    /// The learner has been sent the COMMIT or INFORM for this zxid. Ignored if the link has no learner.
    void note_committed(LinkId link, Zxid committed);

    struct Answer {
        Zxid bound;                            // sent once the learner knows that everything up to here is committed
        SessionId session = SessionId::kNone;  // REVALIDATE: the session asked about; kNone: SYNC
        bool granted = false;                  // REVALIDATE: the session is the learner's, if it is still open then
    };
    void queue_answer(LinkId link, Answer answer);
    /// The learner's sync waits for a quorum, and then for `bound`.
    void expect_sync(LinkId link) { ++learners_.at(link).syncs_unconfirmed; }
    void confirm_sync(LinkId link, Zxid bound);
    /// Removes and returns an answer that can be sent now.
    [[nodiscard]] std::optional<std::pair<LinkId, Answer>> next_answer();
    /// O(answers queued).
    [[nodiscard]] std::size_t syncs_pending() const;

private:
    struct Learner {
        Zxid committed_sent;
        bool zabd = true;
        std::deque<Answer> answers{};
        std::size_t syncs_unconfirmed = 0;
    };
    std::map<LinkId, Learner> learners_;
    std::size_t answers_queued_ = 0;  // of all learners
};

}  // namespace zabd::core
