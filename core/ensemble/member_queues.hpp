// The leader's side of flow control: a window for each member, and the requests that wait for its credit.
//
// Why       A zabd learner keeps to its window by itself. ZooKeeper forwards all that its own limits allow. Its link
//           is still read, so that ACKs and pings arrive, and its requests wait here.
// Order     A member's requests keep their order. Of those that may go, the oldest goes first.
// Use       This server's clients have the link LinkId::kNone.
#pragma once

#include "base/ids.hpp"
#include "base/ring.hpp"
#include "base/time.hpp"
#include "core/ensemble/least_latency.hpp"
#include "core/ensemble/write_window.hpp"
#include "core/options.hpp"
#include "zab/events.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>

namespace zabd::core {

class MemberQueues {
public:
    /// `options` outlive this.
    explicit MemberQueues(const Options& options) : options_(options), latency_(options) { add(LinkId::kNone); }

    void add(LinkId link) { members_.try_emplace(link, options_); }
    /// Also drops the member's requests.
    void remove(LinkId link);
    /// Removes all learners and all requests, and forgets what is in flight.
    void clear();

    /// Nothing waits, and the member has credit.
    [[nodiscard]] bool may_bypass(LinkId link) const { return waiting_ == 0 && window_of(link).has_credit(); }
    void push(zab::PacketForCore request);
    [[nodiscard]] bool has_next() const { return waiting_ != 0 && next_link(); }
    [[nodiscard]] zab::PacketForCore take_next();

    /// The member's request has become a transaction of so many bytes.
    void proposed(LinkId link, Zxid zxid, std::size_t bytes);
    void applying(std::size_t bytes) { latency_.committed(WriteWindow::cost_of(bytes)); }
    void applied(Zxid zxid);
    /// See WriteWindow.
    void time_passed(Instant now, int pressure_percent);
    [[nodiscard]] const WriteWindow& window_of(LinkId link) const { return members_.at(link).window; }

private:
    struct Waiting {
        std::uint64_t arrival = 0;
        std::optional<wire::OpCode> write;  // nullopt: it needs no credit
        zab::PacketForCore request;
    };
    struct Queue {
        explicit Queue(const Options& options) : window(options) {}
        WriteWindow window;
        std::deque<Waiting> waiting;
    };
    struct Proposal {
        Zxid zxid;
        LinkId link;
    };
    [[nodiscard]] std::optional<LinkId> next_link() const;

    const Options& options_;
    std::map<LinkId, Queue> members_;
    Ring<Proposal> proposals_;
    LeastLatency latency_;     // of those
    std::size_t waiting_ = 0;  // of all members
    std::uint64_t arrivals_ = 0;
};

}  // namespace zabd::core
