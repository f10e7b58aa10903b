// Learners that connect while we do not lead. The other voters may have elected us before we know it, so their links
// wait until our election is decided.
//
// A learner sends FOLLOWERINFO and then waits for LEADERINFO. We keep that one packet; a second closes the link.
// A link without a packet may be a standby (KeepStandby). It also waits while we follow, and is closed without a word.
//
// Bounds    A link waits for init_limit ticks at most. The caller limits how many there are.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "zab/events.hpp"

#include <cstddef>
#include <map>
#include <optional>
#include <utility>
#include <vector>

namespace zabd::zab {

class EarlyLearners {
public:
    struct Waiting {
        LinkOpened opened;
        Instant since;
        std::optional<Packet> first_packet;
    };

    /// `timeout`: how long a link may wait.
    explicit EarlyLearners(Millis timeout) : timeout_(timeout) {}

    /// A learner has connected to us.
    void add(Instant now, const LinkOpened& opened);
    /// These two ignore other links.
    void on(const Packet& packet, std::vector<Output>& out);
    void on(const LinkClosed& closed) { waiting_.erase(closed.link); }
    void tick(Instant now, std::vector<Output>& out);

    /// We shall not lead: closes all links.
    void refuse(std::vector<Output>& out);
    /// Closes this link if it waits, because we follow `leader`.
    void refuse(LinkId link, ServerId leader, std::vector<Output>& out);
    /// We lead: returns all waiting links and forgets them.
    [[nodiscard]] std::map<LinkId, Waiting> take() { return std::exchange(waiting_, {}); }
    [[nodiscard]] std::size_t size() const { return waiting_.size(); }

private:
    Millis timeout_;
    std::map<LinkId, Waiting> waiting_;
};

}  // namespace zabd::zab
