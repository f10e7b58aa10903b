// The shell of a client: connects Protocol, which does no I/O, to a socket, timers and the list of servers.
//
// - The engine reads from the socket into a buffer and passes the bytes to Protocol. All requests
//   that are ready are sent once per turn of the loop, in one write.
// - Inbox holds the calls, and Waiters those that wait for a session. HostRotation chooses the server, with
//   MembersWatch. Dialer connects to it, and ConnectionReport records the result.
//
// Use       The engine is shared by the Client and by tasks that are queued on the executor. Watches have weak
//           references.
// Threads   Thread-safe. Calls go into an inbox, and all work is done on a strand of the executor (strand.hpp).
#pragma once

#include "client/call.hpp"
#include "client/client.hpp"
#include "client/connection_report.hpp"
#include "client/counters.hpp"
#include "client/dialer.hpp"
#include "client/event_queue.hpp"
#include "client/host_rotation.hpp"
#include "client/hosts.hpp"
#include "client/inbox.hpp"
#include "client/members_watch.hpp"
#include "client/process.hpp"
#include "client/protocol.hpp"
#include "client/refusals.hpp"
#include "client/token_source.hpp"
#include "client/waiters.hpp"
#include "client/weak_registry.hpp"

#include <boost/asio/awaitable.hpp>
#include <boost/asio/steady_timer.hpp>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_set>
#include <vector>

namespace zabd::client {

class Engine : public std::enable_shared_from_this<Engine> {
public:
    using Executor = boost::asio::any_io_executor;
    using error_code = boost::system::error_code;
    template <class... Results>
    using Handler = boost::asio::any_completion_handler<void(error_code, Results...)>;

    Engine(Executor executor, std::string_view connection_string, const Options& options);
    ~Engine();

    /// Starts to connect.
    void start();
    /// Called when the Client is destroyed: completes all waiting calls with kClosed and ends the session, in the
    /// background. A session that resumable_session() has returned is left to its timeout.
    void stop();

    /// Queues the request, or completes the call with the reason for which it is refused. Stores into `number` what
    /// cancel() needs.
    void submit(Request request, std::unique_ptr<Call> call, std::shared_ptr<Protocol::Number> number = nullptr);
    void cancel(std::shared_ptr<Protocol::Number> number, std::error_code error);
    void close(Handler<> handler);
    /// A number for cancel_waiter().
    [[nodiscard]] std::uint64_t new_waiter() { return waiters_.new_number(); }
    /// Completes the call when there is a session, when there can be none any more, or after `timeout`.
    void wait_connected(std::uint64_t number, Millis timeout, std::unique_ptr<Call> call);
    void cancel_waiter(std::uint64_t number);

    [[nodiscard]] std::shared_ptr<EventQueue> make_queue(std::size_t capacity);
    void drop(std::shared_ptr<EventQueue> queue);
    void drop_connection();
    void ping();

    /// The session, for another client that may resume it. From then on stop() leaves it to its timeout.
    [[nodiscard]] Session resumable_session();
    [[nodiscard]] const Protocol& protocol() const { return protocol_; }
    [[nodiscard]] const std::string& chroot() const { return target_.chroot; }
    [[nodiscard]] const Executor& executor() const { return executor_; }
    [[nodiscard]] std::string server() const { return report_.server(); }
    /// The connection string, as the caller gave it.
    [[nodiscard]] const std::string& servers() const { return servers_; }
    /// Why there is no connection. Empty while there is one, and before the first attempt has failed.
    [[nodiscard]] std::string connection_error() const { return report_.error(); }
    [[nodiscard]] Millis limit_of(Millis asked) const { return asked > Millis(0) ? asked : options_.operation_timeout; }
    [[nodiscard]] Counters counters() const;
    [[nodiscard]] Standing standing() const;
    [[nodiscard]] std::atomic<int>& grants() { return grants_; }
    [[nodiscard]] WeakRegistry& keepers() { return keepers_; }
    /// Null if the options have none.
    [[nodiscard]] const std::shared_ptr<const AclList>& default_acl() const { return default_acl_; }
    [[nodiscard]] const AclList& acl_of(const CreateOptions& options) const {
        return options.acl ? *options.acl : default_acl_ ? *default_acl_ : parent_acl();
    }
    /// See Handle::report().
    void report(const Failure& failure) const;
    /// Why the client cannot be used any more; no error if it can.
    [[nodiscard]] std::error_code end_reason() const;
    /// Whether this process was forked after the client had begun to connect, and is no daemon that continues it.
    [[nodiscard]] bool inherited() const { return owner_.inherited() && !owner_.succeeds(); }

private:
    /// The steps of a move to another member.
    enum class Move : std::uint8_t { kNone, kPlanned, kDue, kLeaving };

    /// Runs the task on the strand: in the order of the calls, and never from within the call.
    void post(Inbox::Task task);
    void run_tasks();

    boost::asio::awaitable<void> keep_connected();
    boost::asio::awaitable<std::optional<NearHost>> choose_near();
    boost::asio::awaitable<void> leave_unless_serving(NearHost near, std::uint64_t attempt);
    boost::asio::awaitable<void> look_for_quorum();
    boost::asio::awaitable<void> explain_refusal(Host host);
    void follow_members();
    boost::asio::awaitable<void> adopt_members(std::string text);
    void move_when_answered();

    void wait_for_input();
    void read_encrypted();
    void handle_input(const error_code& error, std::size_t size);
    void write_output();
    /// Called after each input of Protocol: disconnects if Protocol has found a fault, writes, completes waiters that
    /// are due, and sets the timer.
    void after_input();
    /// Disconnects, and counts and logs a lost connection.
    void lose_connection(const std::string& why);
    void disconnect();
    [[nodiscard]] std::string token_for(const Host& host);
    void handle_refused_credential();
    void set_timer();
    void finish_waiters();
    void end_session();
    /// In a forked child, closes the client and sends nothing: the session is the parent's. A daemon instead
    /// resumes the session on a new connection.
    void close_if_inherited();

    /// Destroys all waiting handlers without calling them. They may be coroutines that own the Client, which would keep
    /// this engine alive.
    void drop_waiting();

    ProcessOwner owner_;
    Executor executor_;
    Options options_;
    std::shared_ptr<const AclList> default_acl_;
    std::string servers_;
    std::error_code config_error_;  // set if the connection string is invalid
    ConnectionString target_;       // without hosts if the connection string is invalid
    Protocol protocol_;
    HostRotation rotation_;
    ConnectionReport report_;
    Refusals refusals_;
    TokenSource token_;
    Dialer dialer_;
    std::shared_ptr<MembersWatch> members_watch_;  // with Options::follow_members only
    Move move_ = Move::kNone;

    boost::asio::steady_timer timer_;         // for Protocol::next_wakeup() and the waiters' deadlines
    boost::asio::steady_timer quorum_timer_;  // for the search for a server with a quorum
    boost::asio::steady_timer close_timer_;   // for the server's reply to the end of the session
    boost::asio::steady_timer move_timer_;
    boost::asio::steady_timer near_timer_;  // for leave_unless_serving()
    std::uint64_t member_lists_ = 0;        // counts the lists of members that were read
    std::uint64_t attempt_ = 0;             // counts the attempts to connect
    Instant timer_at_ = Instant::max();
    std::atomic<SessionId> resumable_ = SessionId::kNone;
    std::atomic<int> grants_ = 0;
    WeakRegistry keepers_;
    bool established_ = false;  // the server has replied to the connect request, and this has been logged
    bool ended_ = false;        // keep_connected() has ended normally, after the client was closed
    bool write_waits_ = false;  // until the socket is writable again
    bool looking_for_quorum_ = false;
    Waiters waiters_;
    std::unordered_set<std::shared_ptr<EventQueue>> queues_;
    std::unique_ptr<char[]> input_;  // not zeroed: a short-lived client touches little of it
    Inbox inbox_;
};

}  // namespace zabd::client
