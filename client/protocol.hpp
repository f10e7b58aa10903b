// The client's side of ZooKeeper's protocol, without sockets and clocks. Inputs are requests and received bytes;
// outputs are bytes to send and replies.
//
// Effects   calls Call::finish() and EventSink::on_event() while it handles an input. Both may call Protocol again.
// Order     replies match requests first in, first out. The replies to identities (add_auth) are matched separately.
// Source    ZooKeeper's client protocol. Pings, identities and setWatches have the xids that ZooKeeper's clients use.
//
// - Engine decides when to connect. It calls connected() and disconnected(), passes what it reads to receive(), writes
//   what to_send() returns, and reports the written bytes with sent(). After each input, if fault() is set, it closes
//   the connection and calls disconnected(). It calls tick() by next_wakeup() at the latest.
// - RequestQueue, AclInheritance, AddedIdentities, KnownSession, Heartbeat, SaslLogin, EventRouter and EventReplay each
//   keep a part of the state. Protocol keeps the connection's phase and the client's State, and completes the calls.
#pragma once

#include "base/time.hpp"
#include "client/acl_inheritance.hpp"
#include "client/added_identities.hpp"
#include "client/call.hpp"
#include "client/counters.hpp"
#include "client/event_replay.hpp"
#include "client/event_router.hpp"
#include "client/heartbeat.hpp"
#include "client/known_session.hpp"
#include "client/options.hpp"
#include "client/request_maker.hpp"
#include "client/request_queue.hpp"
#include "client/sasl_login.hpp"
#include "client/types.hpp"
#include "client/watch_registry.hpp"
#include "wire/frame.hpp"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

namespace zabd::client {

class Protocol {
public:
    using Number = RequestNumber;

    /// Uses the options about requests and the session. Those about connecting are Engine's.
    explicit Protocol(const Options& options, std::string chroot = {});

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
    [[nodiscard]] Calls take_waiting();

    // --- watches ---

    void add_sink(EventSink& sink) { router_.add(sink); }
    /// The sink gets no more events. Removes from the server the watches that only this sink used.
    void drop_sink(EventSink& sink, Instant now);

    // --- the connection ---

    /// There must be no connection yet, or disconnected() must have ended it. Unless `token` is empty, no request is sent
    /// before the server has accepted it.
    void connected(Instant now, Login login = {}, std::string token = {});
    void disconnected(Instant now);
    /// Gives up the session as if it had expired, and all knowledge of zxids. There must be no connection.
    void start_afresh();
    void receive(std::string_view bytes, Instant now);
    /// A request that inherits its ACL may count as sent once this has returned it.
    [[nodiscard]] std::string_view to_send();
    void sent(std::size_t bytes, Instant now);
    void tick(Instant now);
    /// See Client::ping().
    void ping(Instant now);
    /// Why the connection must be closed; nullptr if it need not.
    [[nodiscard]] const char* fault() const { return fault_; }
    /// If that fault is a refused token or certificate: the reason, or kUnimplemented from a server that knows no tokens.
    /// The client may have new credentials for the next connection, so Engine decides whether to call shut_out().
    [[nodiscard]] std::error_code credential_error() const { return credential_error_; }
    /// Ends the client, and completes all calls with this error of is_auth_failure().
    void shut_out(std::error_code error);
    /// When tick() must be called at the latest. Instant::max() if nothing waits and there is no connection.
    [[nodiscard]] Instant next_wakeup() const;

    // --- state ---

    // These are thread-safe:
    [[nodiscard]] State state() const { return state_; }
    /// True if no request will ever be sent again: closed, refused credentials, or expired without renewal.
    [[nodiscard]] bool terminated() const;
    /// Why the state is kAuthFailed.
    [[nodiscard]] std::error_code auth_failure() const { return auth_failure_.load(); }
    [[nodiscard]] Session session() const { return session_.get(); }
    [[nodiscard]] SessionId session_id() const { return session_.id(); }
    [[nodiscard]] Millis session_timeout() const { return heartbeat_.timeout(); }
    /// See Client::session_deadline().
    [[nodiscard]] Instant session_deadline() const { return heartbeat_.session_deadline(); }
    [[nodiscard]] Zxid last_zxid() const { return session_.last_zxid(); }
    /// All counters except those of connections.
    [[nodiscard]] Counters counters() const;
    // Like all functions above this section, these may only be called on the client's strand:
    /// True once the server has replied to the connect request on this connection, and has accepted the SASL login and
    /// the token, if there are any.
    [[nodiscard]] bool established() const { return phase_ == Phase::kEstablished; }
    /// True once the server has sent anything after that. A server that accepts the session and then closes the
    /// connection is no better than one that does not accept connections.
    [[nodiscard]] bool served() const { return served_; }
    [[nodiscard]] std::size_t waiting() const { return queue_.size(); }
    /// Whether a request that was sent has no reply yet.
    [[nodiscard]] bool awaits_reply() const { return queue_.awaits_reply(); }

private:
    enum class Phase : std::uint8_t { kDown, kHandshake, kLoggingIn, kPresentingToken, kEstablished };

    /// `numbers` are in ascending order.
    void cancel(const std::vector<Number>& numbers, std::error_code error);
    void append_close(Instant now);
    void fail_all(std::error_code error);
    void remove_watches(const EventRouter::Removals& removals, Instant now);
    void set_state(State state);

    void handle_connect_reply(std::string_view frame, Instant now);
    void handle_expired_session();
    void handle_login_reply(std::string_view frame, Instant now);
    void fail_authentication(std::string why);
    void present_token(Instant now);
    void handle_token_reply(std::string_view frame, Instant now);
    void note_refusal(Errc error, std::string why);
    /// False: the body of AuthFailed has no reason.
    bool handle_reason(std::string_view body);
    void begin_requests(Instant now);

    void handle_reply(std::string_view frame, Instant now);
    void finish(const RequestQueue::Answered& request, std::string_view body, Instant now);
    void handle_event(std::string_view body, Zxid zxid);
    void handle_lock_event(const wire::WatcherEvent& event, Zxid zxid);
    void handle_auth_reply(std::error_code error, std::string_view body);

    Options options_;
    std::atomic<State> state_ = State::kConnecting;
    std::atomic<Errc> auth_failure_ = Errc::kAuthFailed;
    bool closing_ = false;
    std::unique_ptr<Call> close_call_;
    Number close_number_ = 0;

    // Of this connection:
    Phase phase_ = Phase::kDown;
    bool served_ = false;
    const char* fault_ = nullptr;
    std::string auth_error_;  // the text of fault_, if the server has refused credentials
    std::error_code credential_error_;
    std::string token_;
    wire::FrameSplitter splitter_;
    std::string preface_;             // sent before the queue: connect request, login, identities, watches, and what
                                      // inheritance_ has made
    std::optional<SaslLogin> login_;  // until the requests begin, if the client logs in
    AclInheritance inheritance_;

    KnownSession session_;
    Heartbeat heartbeat_;
    EventRouter router_;
    EventReplay replay_;
    RequestQueue queue_;
    AddedIdentities identities_;
    Instant first_deadline_ = Instant::max();  // no request and no identity has an earlier deadline

    Count sessions_lost_, requests_, answers_, repeated_, events_, bytes_sent_, bytes_received_, identities_added_;
};

}  // namespace zabd::client
