// The shell of a client: connects Protocol, which does no I/O, to a socket, timers and the list of servers.
//
// Loop      waits until the socket is readable, reads into a buffer and passes the bytes to Protocol. All requests that
//           are ready are sent once per turn of the loop, in one write.
// Lifetime  shared by the Client and by tasks that are queued on the executor. Watches have weak references.
// Threads   any thread may call. Calls go into an inbox, and all work is done on a strand of the executor.
#pragma once

#include "client/client.hpp"
#include "client/counters.hpp"
#include "client/event_queue.hpp"
#include "client/hosts.hpp"
#include "client/protocol.hpp"
#include "client/published.hpp"
#include "client/security.hpp"

#include <boost/asio/awaitable.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <random>
#include <string>
#include <string_view>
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
    [[nodiscard]] std::uint64_t new_waiter() { return ++last_waiter_; }
    /// Completes the call when there is a session, when there can be none any more, or after `timeout`.
    void wait_connected(std::uint64_t number, Millis timeout, std::unique_ptr<Call> call);
    void cancel_waiter(std::uint64_t number);

    [[nodiscard]] std::shared_ptr<EventQueue> make_queue(std::size_t capacity);
    void drop(std::shared_ptr<EventQueue> queue);
    void drop_connection();

    /// The session, for another client that may resume it. From then on stop() leaves it to its timeout.
    [[nodiscard]] Session resumable_session();
    [[nodiscard]] const Protocol& protocol() const { return protocol_; }
    [[nodiscard]] const std::string& chroot() const { return target_.chroot; }
    [[nodiscard]] const Executor& executor() const { return executor_; }
    [[nodiscard]] std::string server() const { return server_.get(); }
    /// The connection string, as the caller gave it.
    [[nodiscard]] const std::string& servers() const { return servers_; }
    /// Why there is no connection. Empty while there is one, and before the first attempt has failed.
    [[nodiscard]] std::string connection_error() const { return connection_error_.get(); }
    [[nodiscard]] Millis limit_of(Millis asked) const { return asked > Millis(0) ? asked : options_.operation_timeout; }
    [[nodiscard]] Counters counters() const;
    /// Why the client cannot be used any more; no error if it can.
    [[nodiscard]] std::error_code end_reason() const;

private:
    using Task = std::move_only_function<void()>;

    struct Waiter {
        std::unique_ptr<Call> call;
        Instant deadline;
        std::uint64_t number;
        bool cancelled = false;
    };

    /// Runs the task on the strand: in the order of the calls, and never from within the call.
    void post(Task task);
    void run_tasks();
    [[nodiscard]] std::vector<Task> take_tasks();

    boost::asio::awaitable<void> keep_connected();
    /// nullopt: it has failed, or the client was closed meanwhile.
    boost::asio::awaitable<std::optional<Login>> prepare_login(const Host& host);
    boost::asio::awaitable<bool> dial(const Host& host);
    void start_dial_timeout();
    boost::asio::awaitable<void> look_for_quorum();
    boost::asio::awaitable<void> pause(Millis duration);
    [[nodiscard]] const Host& next_host();
    [[nodiscard]] Millis backoff();

    void wait_for_input();
    void read_input();
    void write_output();
    /// Called after each input of Protocol: disconnects if Protocol has found a fault, writes, completes waiters that
    /// are due, and sets the timer.
    void after_input();
    void disconnect();
    void set_timer();
    void finish_waiters();
    void end_session();

    // engine_members.cpp
    struct MembersWatch;
    void follow_members();
    void read_members();
    void set_members(std::vector<Host> members);
    void move_when_answered();
    void add_given_hosts();

    // engine_reports.cpp: errors, metrics and log lines about the connection.
    void report_unreachable(const Host& host, const std::string& why);
    void report_connected();
    /// Disconnects, and counts and logs a lost connection.
    void lose_connection(const std::string& why);
    void log(const std::string& line) const;
    /// `why`, with the server's name in front if the connection string has several servers.
    [[nodiscard]] std::string at(const std::string& server, const std::string& why) const;

    /// Destroys all waiting handlers without calling them. They may be coroutines that own the Client, which would keep
    /// this engine alive.
    void drop_waiting();

    Executor executor_;
    Options options_;
    std::string servers_;
    std::error_code bad_;      // set if the connection string is invalid
    ConnectionString target_;  // without hosts if the connection string is invalid
    Protocol protocol_;
    std::mt19937_64 random_;
    std::size_t next_host_ = 0;
    std::size_t dialled_ = 0;        // attempts to connect since a server last replied to a request
    Instant away_since_{};           // start of the first of these attempts
    std::optional<Host> preferred_;  // to connect to next: it has a quorum, or too few clients
    Host current_;                   // of the last attempt
    std::vector<Host> given_;        // in the connection string
    std::vector<Host> members_;      // as they were read last; before that, the given ones
    std::shared_ptr<MembersWatch> members_watch_;
    enum class Move : std::uint8_t { kNone, kPlanned, kDue, kLeaving } move_ = Move::kNone;  // to `preferred_`

    Channel channel_;
    boost::asio::ip::tcp::resolver resolver_;
    boost::asio::steady_timer timer_;         // for Protocol::next_wakeup() and the waiters' deadlines
    boost::asio::steady_timer dial_timer_;    // for keep_connected(): an attempt to connect, or a pause
    boost::asio::steady_timer quorum_timer_;  // for the search for a server with a quorum
    boost::asio::steady_timer close_timer_;   // for the server's reply to the end of the session
    boost::asio::steady_timer move_timer_;
    Published<std::string> server_;
    Published<std::string> connection_error_;
    Count connections_, connections_refused_, connections_lost_;
    std::atomic<SessionId> resumable_ = SessionId::kNone;
    bool up_ = false;           // the socket is connected, and Protocol uses it
    bool greeted_ = false;      // the server has replied to the connect request, and this has been logged
    bool ended_ = false;        // keep_connected() has ended normally, after the client was closed
    bool write_waits_ = false;  // until the socket is writable again
    bool looking_for_quorum_ = false;
    Instant timer_at_ = Instant::max();
    std::vector<Waiter> waiters_;  // calls of wait_connected()
    std::atomic<std::uint64_t> last_waiter_ = 0;
    std::vector<std::shared_ptr<EventQueue>> queues_;
    std::vector<char> input_;

    std::mutex inbox_mutex_;
    std::vector<Task> inbox_;
    bool inbox_posted_ = false;
};

}  // namespace zabd::client
