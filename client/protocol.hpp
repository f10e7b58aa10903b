// The client's side of ZooKeeper's protocol, without sockets and clocks. Inputs are requests and received bytes;
// outputs are bytes to send and replies.
//
// Effects   calls Call::finish() and EventSink::on_event() while it handles an input. Both may call Protocol again.
// Shell     Engine decides when to connect. It calls connected() and disconnected(), passes what it reads to receive(),
//           writes what to_send() returns, and reports the written bytes with sent(). After each input, if fault() is
//           set, it closes the connection and calls disconnected(). It calls tick() by next_wakeup() at the latest.
// Bytes     a request's bytes stay in one buffer until its reply. So requests that were not sent yet, or may be
//           repeated, are sent on the next connection without being encoded again.
// Order     replies match requests first in, first out. The replies to identities (add_auth) are matched separately.
// Source    ZooKeeper's client protocol. Pings, identities and setWatches have the xids that ZooKeeper's clients use.
#pragma once

#include "base/time.hpp"
#include "client/counters.hpp"
#include "client/login.hpp"
#include "client/options.hpp"
#include "client/published.hpp"
#include "client/request_maker.hpp"
#include "client/types.hpp"
#include "client/watch_registry.hpp"
#include "wire/connect.hpp"
#include "wire/frame.hpp"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

namespace zabd::client {

/// Receiver of the reply to a request.
class Call {
public:
    virtual ~Call() = default;
    /// Called exactly once. `body` is the reply without its header, and valid only during the call.
    virtual void finish(std::error_code error, std::string_view body) = 0;
};

class Protocol {
public:
    using Number = std::uint64_t;  // identifies a request, in the order of submit(); 0: none

    /// Uses the options about requests and the session. Those about connecting are Engine's.
    explicit Protocol(const Options& options, std::string chroot = {});
    ~Protocol();

    // --- requests ---

    /// Why the request may not be submitted now; no error if it may.
    [[nodiscard]] std::error_code refusal(const Request& request) const;
    /// Queues the request. Call it only if refusal() returns no error.
    Number submit(Request request, std::unique_ptr<Call> call, Instant now);
    /// Completes the request with `error` if it still waits. If it was not sent yet, it never will be.
    void cancel(Number number, std::error_code error) { cancel(std::vector{number}, error); }
    /// Completes all waiting calls with kClosed and asks the server to end the session. Completes `call` when the
    /// server has replied or the connection is lost. May be called once only.
    void close(std::unique_ptr<Call> call, Instant now);

    /// Removes and returns all waiting calls. The caller completes them, or destroys them if their executor is gone.
    [[nodiscard]] std::vector<std::unique_ptr<Call>> take_waiting();

    // --- watches ---

    void add_sink(EventSink& sink);
    /// The sink gets no more events. Removes from the server the watches that only this sink used.
    void drop_sink(EventSink& sink, Instant now);

    // --- the connection ---

    void connected(Instant now, Login login = {});
    void disconnected(Instant now);
    void receive(std::string_view bytes, Instant now);
    [[nodiscard]] std::string_view to_send() const;
    void sent(std::size_t bytes, Instant now);
    void tick(Instant now);
    /// Why the connection must be closed; nullptr if it need not.
    [[nodiscard]] const char* fault() const { return fault_; }
    /// When tick() must be called at the latest. Instant::max() if nothing waits and there is no connection.
    [[nodiscard]] Instant next_wakeup() const;

    // --- state ---

    // Any thread may call these:
    [[nodiscard]] State state() const { return state_; }
    /// True if no request will ever be sent again: closed, refused credentials, or expired without renewal.
    [[nodiscard]] bool over() const;
    [[nodiscard]] Session session() const { return session_.get(); }
    [[nodiscard]] Millis session_timeout() const { return timeout_; }
    /// See Client::session_deadline().
    [[nodiscard]] Instant session_deadline() const { return known_heard_.load() + timeout_.load(); }
    [[nodiscard]] Zxid last_zxid() const { return last_zxid_; }
    /// All counters except those of connections.
    [[nodiscard]] Counters counters() const;
    // Like all functions above this section, these may only be called on the client's strand:
    /// True once the server has replied to the connect request on this connection, and accepted the login.
    [[nodiscard]] bool greeted() const { return phase_ == Phase::kGreeted; }
    /// True once the server has sent anything after that. A server that accepts the session and then closes the
    /// connection is no better than one that does not accept connections.
    [[nodiscard]] bool served() const { return served_; }
    [[nodiscard]] std::size_t waiting() const { return entries_.size(); }
    /// To a request that was sent.
    [[nodiscard]] bool awaits_reply() const { return !entries_.empty() && was_sent(entries_.front()); }

private:
    struct Arming {
        WatchKind kind;
        std::string path;
        std::weak_ptr<EventSink> sink;
    };
    /// A request without a reply yet. The server replies in the order of the entries.
    struct Entry {
        Number number = 0;
        std::uint64_t begin = 0;  // of its bytes, length prefix included; a position in the stream of all requests
        std::uint64_t end = 0;
        Instant asked{};
        Instant deadline{};
        std::unique_ptr<Call> call{};  // nullptr: cancelled, or an internal request
        std::unique_ptr<Arming> arming{};
        Xid xid = 0;
        wire::OpCode op{};
        bool repeatable = false;
        bool guards_next = false;  // a sync for the next request, which fails if the sync fails
        bool guarded = false;      // the previous entry is such a sync
    };
    struct Identity {
        Number number = 0;
        std::string frame;
        std::unique_ptr<Call> call;  // nullptr: the server has replied
        Instant deadline{};
    };
    enum class Phase : std::uint8_t { kDown, kGreeting, kLoggingIn, kGreeted };

    Entry& append(std::string_view frame, wire::OpCode op, Instant now);
    void append_frame(std::string_view frame);
    void append_close(Instant now);
    /// Cancels several requests together, because each removal copies all bytes that are not sent yet. `numbers` are in
    /// ascending order.
    void cancel(const std::vector<Number>& numbers, std::error_code error);
    void handle_connect_reply(std::string_view frame, Instant now);
    void begin_requests(Instant now);
    void handle_expired_session();
    // protocol_login.cpp
    void send_token(std::string_view token);
    void handle_login_reply(std::string_view frame, Instant now);
    void fail_authentication(std::string why);
    void handle_reply(std::string_view frame, Instant now);
    void handle_event(std::string_view body, Zxid zxid);
    [[nodiscard]] bool has_come_before(Zxid zxid);
    void handle_auth_reply(std::error_code error);
    void finish(Entry entry, std::error_code error, std::string_view body, Instant now);
    void arm(const Arming& arming, std::error_code error, Instant now);
    void remove_watches(const std::vector<WatchRegistry::Removal>& removals, Instant now);
    void set_state(State state);
    /// Skips sinks that were dropped in the meantime: a sink may drop others when it gets the event.
    void send_event(const std::vector<EventSink*>& sinks, const Event& event);
    [[nodiscard]] bool listens(const EventSink* sink) const;
    void fail_all(std::error_code error);
    /// Whether to keep the frames between requests: pings and identities.
    enum class Between : std::uint8_t { kKeep, kDrop };
    /// After the end of a connection: removes and returns the entries for which `lost` holds, each with its sync.
    std::vector<Entry> extract_lost(const std::function<bool(const Entry&)>& lost);
    /// Removes and returns the entries for which `which` holds, and deletes their bytes. None may be sent yet.
    std::vector<Entry> extract(const std::function<bool(const Entry&)>& which, Between between);
    void trim();
    [[nodiscard]] bool was_sent(const Entry& entry) const { return entry.begin < sent_; }
    /// The request for which this sync was sent; nullptr if that request was removed.
    [[nodiscard]] const Entry* guarded_by(const Entry& guard) const;

    Options options_;
    wire::FrameSplitter splitter_;
    WatchRegistry watches_;
    std::vector<EventSink*> sinks_;

    std::atomic<State> state_ = State::kConnecting;
    Phase phase_ = Phase::kDown;
    bool served_ = false;  // on this connection
    const char* fault_ = nullptr;
    Login login_;              // on this connection
    bool login_done_ = false;  // on our side
    bool read_only_ = false;   // this connection is
    std::string refusal_;      // why the state is kAuthFailed
    bool closing_ = false;
    std::unique_ptr<Call> close_call_;
    Number close_number_ = 0;

    Published<Session> session_;
    bool session_global_ = true;   // false: a read-only server made the session, and no other server knows it
    std::atomic<Millis> timeout_;  // the session's: negotiated, or requested before the first session
    std::atomic<Zxid> last_zxid_{};
    std::size_t rearmings_ = 0;  // requests of this connection that set watches again and have no reply yet
    /// The newest transaction of which events have arrived, and how many of them.
    struct LastEvents {
        Zxid zxid;
        std::size_t count = 0;
    };
    LastEvents last_events_;
    LastEvents known_events_;             // last_events_ when this connection began
    Instant heard_{};                     // when the last bytes were received
    Instant spoke_{};                     // when the last bytes were sent
    Instant pinged_{};                    // when the ping was made that has no reply yet
    bool ping_out_ = false;               // there is such a ping
    std::atomic<Instant> known_heard_{};  // when the latest request was made that the server has replied to

    std::string preface_;  // connect request, identities and watches: sent before the requests, on this connection only
    std::string stream_;   // bytes of requests, starting at position base_
    std::uint64_t base_ = 0;
    std::uint64_t sent_ = 0;  // position of the first byte that is not sent yet
    std::deque<Entry> entries_;
    std::vector<Identity> identities_;
    std::size_t identities_answered_ = 0;  // on this connection
    std::error_code guard_error_;
    Number last_number_ = 0;
    Xid last_xid_ = 0;
    Instant first_deadline_ = Instant::max();  // no entry has an earlier deadline

    Count sessions_lost_, requests_, answers_, repeated_, events_, bytes_sent_, bytes_received_;
};

}  // namespace zabd::client
