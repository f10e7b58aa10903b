// A client of zabd or Apache ZooKeeper: it keeps one session, and runs on the caller's Asio executor.
//
//     asio::awaitable<void> run() {
//         auto client = co_await Client::connect("127.0.0.1:2181");
//         co_await client.create("/greeting", "hello");
//         auto [data, stat] = co_await client.get("/greeting");
//         co_await client.close();
//     }
//
// - Every operation takes a completion token as its last argument; the options before it may be left out. A callback,
//   asio::use_future, asio::as_tuple(asio::use_awaitable) and so on receive an error code. Without a token the
//   operation is awaited, and throws a Failure (a system_error) that names operation, path and cause.
// - Every operation completes exactly once, even if the client is closed or destroyed. Handlers are called neither from
//   within the call nor from within the client's own work, so a handler may throw, or destroy the client.
// - After a connection loss before the reply, the client retries a read on the next connection (unless
//   Options::retry_reads is false). It never retries a write: the write completes with kConnectionLoss. Requests that
//   were not sent yet wait for the next connection, up to their deadline. error.hpp says how to tell whether a write
//   may have been applied.
// - A call's cancellation slot ends the wait at once, with operation_aborted. If the request was already sent, it may
//   still be applied.
// - The constructor starts to connect. When the connection is lost, the client connects to the next server of the list,
//   with a jittered back-off after each full round, and keeps its session, watches and identities. When a server
//   reports that the session has expired, every Watch gets State::kLost, and writes that were not sent yet complete
//   with kNotSent. With Options::renew_session the client then starts a new session, in which it sends the waiting
//   reads.
//
// Order     Requests are sent in the order of the calls, and answered in that order. A watch event is delivered before
//           the reply to any later read that would show the change.
// Threads   Thread-safe: the client works on a strand of the executor. Recipes (recipes/) are not: use them on the
//           client's own executor, get_executor(). If one thread runs the io_context, that is this thread. For threads
//           without Asio see blocking.hpp.
// Use       Destroying the client ends the session at the server, which deletes its ephemeral nodes. The destructor
//           does not wait, so the executor must run for a moment longer. If session() was called, the session is left
//           to its timeout instead, so that another client can resume it. Copies of the Handle may outlive the client:
//           their operations fail with kClosed.
// Source    The client protocol of ZooKeeper 3.6 to 3.9.
#pragma once

#ifdef BOOST_ASIO_NO_DEPRECATED
#error "BOOST_ASIO_NO_DEPRECATED gives Asio other types than zabd's library was built with: leave it undefined"
#endif

#include "client/counters.hpp"
#include "client/error.hpp"
#include "client/multi.hpp"
#include "client/options.hpp"
#include "client/request_maker.hpp"
#include "client/types.hpp"
#include "client/watch.hpp"

#include <boost/asio/any_completion_handler.hpp>
#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/associated_executor.hpp>
#include <boost/asio/async_result.hpp>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/execution_context.hpp>
#include <boost/asio/system_executor.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/system/error_code.hpp>

#include <chrono>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

namespace zabd::client {

/// How create_protected() puts a guid into a name: "_c_<8-4-4-4-12>-lock-" (Curator) or "<32 digits>lock-" (kazoo).
enum class ProtectedName : std::uint8_t { kCurator, kKazoo };

namespace detail {
template <class Error, class Result>
struct CompletionOf {
    using type = void(Error, Result);
};
template <class Error>
struct CompletionOf<Error, void> {
    using type = void(Error);
};
/// The signature for a coroutine, which gets an exception.
template <class Result>
using Thrown = typename CompletionOf<std::exception_ptr, Result>::type;
template <class Token>
inline constexpr bool kThrows = false;
template <class Executor>
inline constexpr bool kThrows<boost::asio::use_awaitable_t<Executor>> = true;
template <class T, class... Options>
inline constexpr bool kIsOneOf = (std::is_same_v<T, Options> || ...);
template <class T>
inline constexpr bool kIsOptions = kIsOneOf<T, CallOptions, ReadOptions, CreateOptions, VersionOptions>;
}  // namespace detail

/// The signature of a completion handler for an operation with this result.
template <class Result>
using Completion = typename detail::CompletionOf<boost::system::error_code, Result>::type;

/// A completion token. Excludes the options, so that get(path, token) and get(path, options) are told apart.
template <class Token, class Result>
concept TokenFor =
    !detail::kIsOptions<std::remove_cvref_t<Token>> && boost::asio::completion_token_for<Token, Completion<Result>>;

/// For the recipes: what Handle::standing() returns.
struct Standing {
    std::chrono::steady_clock::time_point deadline{};  // Handle::session_deadline()
    State state = State::kClosed;
    SessionId session = SessionId::kNone;
    std::uint64_t connection = 0;  // Counters::connections, which tells the connections apart
};

/// All operations of a client, without ownership of the session. Copy it freely; copies stay valid when the Client is
/// moved.
class Handle {
public:
    using executor_type = boost::asio::any_io_executor;
    using error_code = boost::system::error_code;
    template <class Signature>
    using Handler = boost::asio::any_completion_handler<Signature>;
    using Awaited = boost::asio::use_awaitable_t<>;

    /// Waits until the client has a session. Fails with kOperationTimeout after `timeout` (zero:
    /// Options::operation_timeout), with kSessionExpired if Options::session has expired and renew_session is false,
    /// with kClosed, and with the errors of is_auth_failure().
    template <boost::asio::completion_token_for<void(error_code)> Token = Awaited>
    auto connected(Millis timeout = {}, Token&& token = {}) const {
        using Signature = SignatureFor<void, Token>;
        return boost::asio::async_initiate<Token, Signature>(
            [engine = engine_, timeout](auto handler) {
                const auto target = target_of(engine, handler);
                start_connected<Signature>(target, timeout, std::move(handler));
            },
            token);
    }

    /// Ends the session at the server, which deletes its ephemeral nodes. Waits for the server's reply for at most one
    /// second. All waiting operations complete with kClosed. Never fails; calling it twice is harmless.
    template <boost::asio::completion_token_for<void(error_code)> Token = Awaited>
    auto close(Token&& token = {}) const {
        return boost::asio::async_initiate<Token, void(error_code)>(
            [engine = engine_](auto handler) {
                const auto target = target_of(engine, handler);
                start_close(target, std::move(handler));
            },
            token);
    }

    // --- writes ---

    /// Creates a node. The result is its path, with the number of a sequential node, and its Stat. Errors: kNodeExists,
    /// kNoNode (no parent), kNoChildrenForEphemerals.
    template <boost::asio::completion_token_for<void(error_code, Created)> Token = Awaited>
    auto create(std::string_view path, std::string_view data = {}, const CreateOptions& options = {},
                Token&& token = {}) const {
        return start<Created>(maker().create(path, data, options), token);
    }
    /// As create(), but safe against a lost connection: the last component gets the prefix "_c_<guid>-". If the
    /// connection breaks before the reply, the client first looks for a node with that prefix, and creates one only if
    /// there is none. Recipes use it for their sequential and ephemeral nodes. In kazoo's form the prefix is the guid's
    /// 32 digits alone, and the last component may be empty. After kOperationTimeout or a cancelled call, the client
    /// looks for the node and deletes it, in the background, as long as the session lives.
    boost::asio::awaitable<Created> create_protected(std::string path, std::string data = {},
                                                     CreateOptions options = {},
                                                     ProtectedName form = ProtectedName::kCurator) const;
    /// As create_protected(), with a second node of the same data and options in the same transaction. It has the same
    /// parent, and the name "twin_c_<guid>-" and `twin_name`. `twin_mode` gives it another mode.
    boost::asio::awaitable<Twins> create_twins(const std::string& path, const std::string& twin_name,
                                               std::string data = {}, const CreateOptions& options = {},
                                               std::optional<CreateMode> twin_mode = {}) const;
    /// Creates the missing ancestors of a node that is to get the ACL of `options`. They have no data, and the mode of
    /// `options`: kPersistent or kContainer. The nodes of the chroot are always persistent. They get that ACL, unless
    /// it would shut this client out or open a protected subtree. Then they are created as if the call had named none.
    [[nodiscard]] boost::asio::awaitable<void> ensure_parent(std::string_view path,
                                                             const CreateOptions& options = {}) const;
    /// The same, and creates the node too. If there is an ACL or a default one, the node gets it in any case. Existing
    /// nodes stay as they are, but a path that a lock has created is no longer cleaned up.
    boost::asio::awaitable<void> ensure_path(std::string path, const CreateOptions& options = {}) const;

    /// Replaces the data. The result is the new Stat. Errors: kNoNode, kBadVersion.
    template <boost::asio::completion_token_for<void(error_code, Stat)> Token = Awaited>
    auto set(std::string_view path, std::string_view data, const VersionOptions& options = {},
             Token&& token = {}) const {
        return start<Stat>(maker().set(path, data, options), token);
    }
    /// Deletes the node. Errors: kNoNode, kBadVersion, kNotEmpty.
    template <boost::asio::completion_token_for<void(error_code)> Token = Awaited>
    auto remove(std::string_view path, const VersionOptions& options = {}, Token&& token = {}) const {
        return start<void>(maker().remove(path, options), token);
    }
    /// Replaces the ACL. The version in `options` is that of the ACL (Stat::aversion).
    template <boost::asio::completion_token_for<void(error_code, Stat)> Token = Awaited>
    auto set_acl(std::string_view path, const AclList& acl, const VersionOptions& options = {},
                 Token&& token = {}) const {
        return start<Stat>(maker().set_acl(path, acl, options), token);
    }
    /// Applies all operations or none. If an operation fails, its error is the error of the call, and the results show
    /// which operation it was.
    template <boost::asio::completion_token_for<void(error_code, std::vector<MultiResult>)> Token = Awaited>
    auto multi(const Multi& multi, const CallOptions& options = {}, Token&& token = {}) const {
        return start<std::vector<MultiResult>>(maker().multi(multi, options), token);
    }

    // --- reads ---

    /// Reads data and Stat. Errors: kNoNode, kNoAuth.
    template <boost::asio::completion_token_for<void(error_code, NodeData)> Token = Awaited>
    auto get(std::string_view path, const ReadOptions& options = {}, Token&& token = {}) const {
        return start<NodeData>(maker().get(path, options), token);
    }
    /// As get(), but distinguishes null data from empty data, as Java's client does.
    template <boost::asio::completion_token_for<void(error_code, NullableData)> Token = Awaited>
    auto get_nullable(std::string_view path, const ReadOptions& options = {}, Token&& token = {}) const {
        return start<NullableData>(maker().get(path, options), token);
    }
    /// The node's Stat. If there is no node, the result is nullopt, not an error.
    template <boost::asio::completion_token_for<void(error_code, std::optional<Stat>)> Token = Awaited>
    auto exists(std::string_view path, const ReadOptions& options = {}, Token&& token = {}) const {
        return start<std::optional<Stat>>(maker().exists(path, options), token);
    }
    template <boost::asio::completion_token_for<void(error_code, Children)> Token = Awaited>
    auto children(std::string_view path, const ReadOptions& options = {}, Token&& token = {}) const {
        return start<Children>(maker().children(path, options), token);
    }
    template <boost::asio::completion_token_for<void(error_code, NodeAcl)> Token = Awaited>
    auto get_acl(std::string_view path, const CallOptions& options = {}, Token&& token = {}) const {
        return start<NodeAcl>(maker().get_acl(path, options), token);
    }
    template <boost::asio::completion_token_for<void(error_code, std::vector<MultiReadResult>)> Token = Awaited>
    auto multi_read(const MultiRead& reads, const CallOptions& options = {}, Token&& token = {}) const {
        return start<std::vector<MultiReadResult>>(maker().multi_read(reads, options), token);
    }
    /// The number of nodes below the path, at any depth.
    template <boost::asio::completion_token_for<void(error_code, std::int32_t)> Token = Awaited>
    auto count_descendants(std::string_view path, const CallOptions& options = {}, Token&& token = {}) const {
        return start<std::int32_t>(maker().count_descendants(path, options), token);
    }
    /// Paths of this session's ephemeral nodes that begin with this text. As servers compare text, "/a" also finds
    /// "/ab".
    template <boost::asio::completion_token_for<void(error_code, std::vector<std::string>)> Token = Awaited>
    auto ephemerals(std::string_view path = "/", const CallOptions& options = {}, Token&& token = {}) const {
        return start<std::vector<std::string>>(maker().ephemerals(path, options), token);
    }
    /// The identities of this connection, as the server knows them.
    template <boost::asio::completion_token_for<void(error_code, std::vector<Id>)> Token = Awaited>
    auto who_am_i(const CallOptions& options = {}, Token&& token = {}) const {
        return start<std::vector<Id>>(maker().who_am_i(options), token);
    }
    /// Makes the server catch up with the leader before it replies. A read after this call therefore sees every write
    /// that any client had a reply to before this call. (Exception: an Apache ZooKeeper leader that was replaced but
    /// does not know it yet. The read then sees only the writes that this leader knows.)
    template <boost::asio::completion_token_for<void(error_code)> Token = Awaited>
    auto sync(std::string_view path = "/", const CallOptions& options = {}, Token&& token = {}) const {
        return start<void>(maker().sync(path, options), token);
    }

    // --- authentication and reconfiguration ---

    /// Adds an identity for this and all later connections of the client: ("digest", "user:password"). If the server
    /// refuses it, the client cannot be used any more (State::kAuthFailed).
    template <boost::asio::completion_token_for<void(error_code)> Token = Awaited>
    auto add_auth(std::string_view scheme, std::string_view auth, const CallOptions& options = {},
                  Token&& token = {}) const {
        return start<void>(maker().add_auth(scheme, auth, options), token);
    }
    /// Changes the ensemble's members. The result is the new configuration. Fails with kReconfigDisabled if the servers
    /// do not have reconfiguration enabled.
    template <boost::asio::completion_token_for<void(error_code, NodeData)> Token = Awaited>
    auto reconfig(const Reconfig& change, const CallOptions& options = {}, Token&& token = {}) const {
        return start<NodeData>(maker().reconfig(change, options), token);
    }

    // --- the same operations with default options: get("/a", handler) ---

    auto create(std::string_view path, std::string_view data, TokenFor<Created> auto&& token) const {
        return create(path, data, {}, std::forward<decltype(token)>(token));
    }
    auto set(std::string_view path, std::string_view data, TokenFor<Stat> auto&& token) const {
        return set(path, data, {}, std::forward<decltype(token)>(token));
    }
    auto remove(std::string_view path, TokenFor<void> auto&& token) const {
        return remove(path, {}, std::forward<decltype(token)>(token));
    }
    auto set_acl(std::string_view path, const AclList& acl, TokenFor<Stat> auto&& token) const {
        return set_acl(path, acl, {}, std::forward<decltype(token)>(token));
    }
    auto multi(const Multi& operations, TokenFor<std::vector<MultiResult>> auto&& token) const {
        return multi(operations, {}, std::forward<decltype(token)>(token));
    }
    auto get(std::string_view path, TokenFor<NodeData> auto&& token) const {
        return get(path, {}, std::forward<decltype(token)>(token));
    }
    auto exists(std::string_view path, TokenFor<std::optional<Stat>> auto&& token) const {
        return exists(path, {}, std::forward<decltype(token)>(token));
    }
    auto children(std::string_view path, TokenFor<Children> auto&& token) const {
        return children(path, {}, std::forward<decltype(token)>(token));
    }
    auto get_acl(std::string_view path, TokenFor<NodeAcl> auto&& token) const {
        return get_acl(path, {}, std::forward<decltype(token)>(token));
    }
    auto multi_read(const MultiRead& reads, TokenFor<std::vector<MultiReadResult>> auto&& token) const {
        return multi_read(reads, {}, std::forward<decltype(token)>(token));
    }
    auto count_descendants(std::string_view path, TokenFor<std::int32_t> auto&& token) const {
        return count_descendants(path, {}, std::forward<decltype(token)>(token));
    }
    auto ephemerals(std::string_view path, TokenFor<std::vector<std::string>> auto&& token) const {
        return ephemerals(path, {}, std::forward<decltype(token)>(token));
    }
    auto sync(std::string_view path, TokenFor<void> auto&& token) const {
        return sync(path, {}, std::forward<decltype(token)>(token));
    }
    auto add_auth(std::string_view scheme, std::string_view auth, TokenFor<void> auto&& token) const {
        return add_auth(scheme, auth, {}, std::forward<decltype(token)>(token));
    }
    auto reconfig(const Reconfig& change, TokenFor<NodeData> auto&& token) const {
        return reconfig(change, {}, std::forward<decltype(token)>(token));
    }

    // --- watches ---

    /// A watch without paths. It gets changes of the connection's state, and the events that it is armed for
    /// (ReadOptions::watch, arm()).
    [[nodiscard]] Watch make_watch(std::size_t capacity = kWatchCapacity) const;
    /// Adds a persistent watch of `path` (events: created, deleted, data changed, children changed), or with
    /// `recursive` of `path` and all nodes below it (events: created, deleted, data changed). The path need not exist.
    /// Needs ZooKeeper 3.6 or later.
    template <boost::asio::completion_token_for<void(error_code)> Token = Awaited>
    auto arm(Watch& watch, std::string_view path, bool recursive, const CallOptions& options = {},
             Token&& token = {}) const {
        return start<void>(maker().add_watch(watch, path, recursive, options), token);
    }
    /// make_watch() and arm().
    boost::asio::awaitable<Watch> watch(std::string path, bool recursive = false,
                                        std::size_t capacity = kWatchCapacity) const;
    /// Removes this session's watches of the path, including those that other Watch objects armed. Fails with
    /// kNoWatcher if there are none.
    template <boost::asio::completion_token_for<void(error_code)> Token = Awaited>
    auto remove_watches(std::string_view path, WatcherType type = WatcherType::kAny, const CallOptions& options = {},
                        Token&& token = {}) const {
        return start<void>(maker().remove_watches(path, type, options), token);
    }

    // --- the client's state ---

    [[nodiscard]] State state() const;
    /// The session's id and password, with which another client can resume it (Options::session). Before the first
    /// session the id is kNone.
    [[nodiscard]] Session session() const;
    /// The session's id alone, which is the Stat::ephemeral_owner of its ephemeral nodes.
    [[nodiscard]] SessionId session_id() const;
    [[nodiscard]] Millis session_timeout() const;  // negotiated
    /// When the servers may expire the session, unless they hear from this client before: the negotiated timeout after
    /// the client sent the latest request or ping that was answered. Once this time is past, the session may have
    /// expired, whatever state() says.
    [[nodiscard]] std::chrono::steady_clock::time_point session_deadline() const;
    [[nodiscard]] Zxid last_zxid() const;      // highest zxid in a reply so far
    [[nodiscard]] std::string server() const;  // "10.0.0.1:2181", empty while disconnected
    [[nodiscard]] Counters counters() const;
    [[nodiscard]] executor_type get_executor() const;
    /// Closes the connection as if the network had failed; the client then reconnects. For tests, and to move the
    /// client to another server.
    void drop_connection() const;

    // --- for the recipes ---

    /// All that a grant depends on. It takes no lock.
    [[nodiscard]] Standing standing() const;
    /// Pings now, if the client is connected and awaits no other ping's reply. The reply advances session_deadline().
    void ping() const;
    /// Passes it to Options::on_background_error.
    void report(const Failure& failure) const;
    /// The object that keeps this client's node at `path`. If none lives, `make` makes it.
    [[nodiscard]] std::shared_ptr<void> keeper_of(const std::string& path,
                                                  const std::function<std::shared_ptr<void>()>& make) const;
    /// Counts the locks, leases and leaderships that this client holds.
    void add_grants(int count) const;
    [[nodiscard]] bool holds_grants() const;
    [[nodiscard]] Millis operation_timeout() const;
    /// The query of wire/owner_query.hpp.
    auto get_owner(std::string_view path, const CallOptions& options, TokenFor<NodeData> auto&& token) const {
        return start<NodeData>(maker().get_owner(path, options), token);
    }
    /// A listing's reply as it came. With a cursor, it asks for a page (wire/children_page.hpp). It is not retried.
    auto children_page(std::string_view path, std::optional<std::string_view> cursor, const CallOptions& options,
                       TokenFor<std::string> auto&& token) const {
        return start<std::string>(maker().children_page(path, cursor, options), token);
    }
    /// The reply to wire/place_request.hpp as it came. If it waits, the watch gets kLockGranted or kPlaceChanged.
    auto place(std::string_view path, std::string_view name, const ReadOptions& options,
               TokenFor<std::string> auto&& token) const {
        return start<std::string>(maker().place(path, name, options), token);
    }
    /// The reply to wire/feed.hpp as it came. After kFollow, the watch gets kFeedBatch. A page is not retried.
    auto subtree(std::string_view root, const wire::SubtreeRequest& request, const ReadOptions& options,
                 TokenFor<std::string> auto&& token) const {
        return start<std::string>(maker().subtree(root, request, options), token);
    }

protected:
    using Weak = std::weak_ptr<Engine>;
    explicit Handle(Weak engine);

private:
    template <class Result, class Token>
    using SignatureFor =
        std::conditional_t<detail::kThrows<std::remove_cvref_t<Token>>, detail::Thrown<Result>, Completion<Result>>;

    /// Where an operation goes: to the engine, or if the Client is destroyed, to an executor that completes it with
    /// kClosed.
    struct Target {
        std::shared_ptr<Engine> engine;
        executor_type executor;
    };
    /// Prefers the handler's own executor. A detour through Asio's system pool could use that executor after its
    /// context has been destroyed.
    static Target target_of(const Weak& engine, const auto& handler) {
        if (auto alive = engine.lock()) return {std::move(alive), {}};
        const auto own = boost::asio::get_associated_executor(handler);
        if constexpr (std::is_convertible_v<decltype(own), executor_type>) return {nullptr, own};
        return {nullptr, boost::asio::system_executor()};
    }

    template <class Result, class Token>
    auto start(Request request, Token& token) const {
        using Signature = SignatureFor<Result, Token>;
        return boost::asio::async_initiate<Token, Signature>(
            [engine = engine_](auto handler, Request asked) {
                const auto target = target_of(engine, handler);
                submit<Signature>(target, std::move(asked), Handler<Signature>(std::move(handler)));
            },
            token, std::move(request));
    }
    [[nodiscard]] RequestMaker maker() const;

    /// client.cpp instantiates both signatures (error code and exception) for each type of result.
    template <class Signature>
    static void submit(const Target& target, Request request, Handler<Signature> handler);
    template <class Signature>
    static void start_connected(const Target& target, Millis timeout, Handler<Signature> handler);
    static void start_close(const Target& target, Handler<void(error_code)> handler);

    /// Throws system_error(kClosed) if the Client is destroyed.
    [[nodiscard]] std::shared_ptr<Engine> alive() const;

    Weak engine_;
};

/// A Handle that owns its session.
class Client : public Handle {
public:
    /// Starts to connect. If the connection string is invalid, or a file for TLS or a keytab cannot be used, every
    /// operation fails at once with kBadArguments, and the text of a Failure says why.
    Client(executor_type executor, std::string_view connection_string, const Options& options = {});
    template <std::derived_from<boost::asio::execution_context> Context>
    Client(Context& context, std::string_view connection_string, const Options& options = {})
        : Client(executor_type(context.get_executor()), connection_string, options) {}
    Client(Client&&) noexcept;
    Client& operator=(Client&&) noexcept;
    ~Client();

    /// Makes a client on the awaiting coroutine's executor, and waits until it has a session, unless
    /// Options::wait_for_session is false. Throws the errors of connected().
    static boost::asio::awaitable<Client> connect(std::string connection_string, Options options = {});

private:
    explicit Client(std::shared_ptr<Engine> engine);

    std::shared_ptr<Engine> owned_;
};

}  // namespace zabd::client
