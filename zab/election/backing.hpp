// Which voters still stand behind a server that was elected and does not serve yet.
//
// Why       an election ends at each voter by itself, from votes that may be out of date. So a winner may wait for voters
//           that have begun the next round or follow another server, and a voter for a winner that never took itself for
//           one. Until they are connected, both ask the others, and give up after a second instead of init_limit.
// Counting  a zabd server counts if it has lately said that it follows that server, or leads. A ZooKeeper server does not
//           answer, so its vote in the deciding round counts until it says something else.
// Effects   none. Time is an argument.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "zab/events.hpp"

#include <cstdint>
#include <map>
#include <set>

namespace zabd::zab {

class WinnerSupport {
public:
    static constexpr Millis kPollInterval{200};

    /// `timeout`: how long an answer counts, and how long the first one may take.
    explicit WinnerSupport(Millis timeout) : timeout_(timeout) {}

    /// What another server says about itself, at any time.
    void on(Instant now, const ElectionMessage& message);
    /// Our election has ended.
    void begin(Instant now, ServerId winner, std::int64_t round);

    /// Whether to ask now. True at most every kPollInterval.
    [[nodiscard]] bool asks(Instant now);
    /// The others have had the time to answer.
    [[nodiscard]] bool due(Instant now) const { return now - begun_at_ > timeout_; }
    [[nodiscard]] std::set<ServerId> supporters(Instant now) const;
    /// By its last message.
    [[nodiscard]] bool is_zabd(ServerId server) const;

private:
    struct LastMessage {
        Instant at{};
        bool zabd = false;
        bool decided = false;  // it follows or leads
        std::int64_t leader = 0;
        std::int64_t round = 0;
    };
    Millis timeout_;
    std::map<ServerId, LastMessage> last_messages_;
    ServerId winner_{};
    std::int64_t round_ = 0;
    Instant begun_at_{};
    Instant ask_at_{};
};

}  // namespace zabd::zab
