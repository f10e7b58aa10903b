// A simulated client. It speaks the client protocol over its link and keeps its session alive. When it loses the
// connection it reconnects with its session and its watches, to the same server or to another one. It reports to the
// checkers what it sends and receives.
#pragma once

#include "tests/sim/client_protocol.hpp"
#include "tests/sim/contender.hpp"
#include "tests/sim/follower.hpp"
#include "tests/sim/link.hpp"
#include "tests/sim/locker.hpp"
#include "tests/sim/oracle.hpp"
#include "tests/sim/workload.hpp"
#include "wire/frame.hpp"

#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::sim {

struct ClientOptions {
    std::int32_t timeout_ms = 10'000;
    std::size_t pipeline_max = 4;
    Duration think_min = milliseconds(1);
    Duration think_max = seconds(2);
    Mix mix;
    bool pinned = false;           // stays with the server that it connected to first
    int looks_per_timeout = 6;     // how often it checks whether to ping, and whether its server is silent
    bool logs_in = false;          // with SASL, on each connection
    Xid xid_last = 0;              // its xids go on after this one
    Follower* follower = nullptr;  // whose requests it carries beside its own
};

class Client final : public LinkEnd {
public:
    /// `servers` are all that it may connect to.
    Client(Stage& stage, ClientId id, const ClientOptions& options, std::vector<Server*> servers, Checkers& checkers);

    void start();
    /// The client gives up its session without closing it, and then opens a new one. `silently`: its connection is not
    /// closed either.
    void abandon(bool silently);
    /// Leaves its server, and keeps its session.
    void move_on() {
        if (phase_ == Phase::kOpen) lose("it moves on");
    }
    /// Makes closing the session its next request.
    void close_session();

    /// Beside its own requests.
    void ask_if_open(const ClientRequest& request);
    [[nodiscard]] bool waits_for(wire::OpCode op) const;
    [[nodiscard]] bool open() const { return phase_ == Phase::kOpen && !closing_; }
    [[nodiscard]] std::size_t unanswered() const { return asked_.size(); }
    /// It has connected, or a request was answered. May be empty.
    std::function<void()> on_progress;

    /// From now on it sends only writes that always succeed, and counts the replies.
    void probe();
    [[nodiscard]] std::uint64_t probes_answered() const { return probes_answered_; }
    /// Sends no more requests of its own, but stays connected.
    void rest() { resting_ = true; }
    [[nodiscard]] bool idle() const { return phase_ == Phase::kOpen && asked_.empty(); }
    /// Stops the client for good.
    void retire();

    [[nodiscard]] Link& link() { return link_; }

private:
    enum class Phase : std::uint8_t { kAway, kConnecting, kGreeting, kOpen, kRetired };

    // LinkEnd
    void on_connected() override;
    void on_refused() override { lose("refused"); }
    void on_bytes(std::string_view bytes) override;
    void on_disconnected() override { lose("disconnected"); }

    void greeted(std::string_view frame);
    void take(std::string_view frame);
    void take_event(const wire::WatcherEvent& event, bool catching_up);
    void take_reply(const wire::ReplyHeader& header, std::string_view body);
    void learn(const ClientRequest& asked, wire::ErrorCode error, std::string_view body);

    [[nodiscard]] FeedBatch batch_of(const wire::ReplyHeader& header, std::string_view body) const;
    void take_subtree_reply(const wire::ReplyHeader& header, std::string_view body);

    void think();
    void carry_for_follower();
    void ask(const ClientRequest& request);
    void send(Xid xid, const ClientRequest& request);
    void rearm_watches();
    void look_at_clock();
    void lose(std::string_view why);
    void forget_session();
    void come_back(Duration wait);
    /// Runs the action only if the client still has the same connection then.
    void after(Duration wait, std::function<void()> action);
    [[nodiscard]] Duration timeout() const { return milliseconds(timeout_ms_); }

    template <class Tell>
    void tell(const Tell& tell) {
        for (const auto& checker : checkers_) tell(*checker);
    }

    Stage& stage_;
    ClientId id_;
    ClientOptions options_;
    std::vector<Server*> servers_;
    std::size_t server_ = 0;  // index in servers_
    Checkers& checkers_;
    Link link_;
    Workload workload_;
    Locker locker_;
    Contender contender_;

    Phase phase_ = Phase::kAway;
    std::uint64_t attempt_ = 0;
    std::uint64_t looks_ = 0;  // at the clock: numbers the timer that is valid
    std::uint64_t thinks_ = 0;
    wire::FrameSplitter splitter_{1 << 20};
    Time heard_{0};
    Time sent_{0};

    SessionId session_ = SessionId::kNone;
    wire::Password password_{};
    std::int32_t timeout_ms_ = 0;
    Zxid zxid_seen_;
    Xid xid_last_ = options_.xid_last;
    ClientWatches watches_;

    struct Waiting {
        Xid xid;
        ClientRequest request;
    };
    std::deque<Waiting> asked_;
    std::optional<ClientRequest> again_;  // lost with a connection, to be sent again
    bool closing_ = false;
    bool probing_ = false;
    bool resting_ = false;
    std::uint64_t probes_answered_ = 0;
};

}  // namespace zabd::sim
