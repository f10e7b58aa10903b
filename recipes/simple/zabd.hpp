// <zabd/zabd.hpp>: the client and the recipes for programs in C++17 or later, with any Boost or none.
//
//     zabd::simple::Client client("127.0.0.1:2181");
//     zabd::simple::Lock lock(client, "/locks/report");
//     if (auto grant = lock.acquire(std::chrono::seconds(5))) client.set(*grant, "/report", "done");
//
// - This is a thin layer over client/blocking.hpp and the recipes of the same names, whose headers have the details.
// - In a forked child, inherited objects act as if the client were closed. The parent's session is not affected.
//
// Errors    Everything throws Error. After a connection loss the client retries reads, but never writes.
// Threads   Thread-safe: any number of threads may use one object at the same time. Each call blocks until it is done.
//           Reads of local state, such as held() or a lookup in a TreeCache, need no other thread and no system call.
// Use       Copies of a Client share its session, which ends with close() or with the last copy. All other objects may
//           outlive it: they then fail with kClosed, and grants are lost. An object that was moved from may only be
//           assigned or destroyed.
//           Link zabd::simple in CMake, zabd-simple in pkg-config. The library exports nothing but this namespace.
// Time      A recipe's time limit is for waiting for other clients. A free lock or lease is granted even with a limit
//           of zero, which therefore waits for a server up to operation_timeout. With other limits, a call that no
//           server answers ends at most a second late. To end a wait from another thread, pass it a Cancellation.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <exception>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

/// The library's release, for `#if ZABD_VERSION_NUMBER >= 600`: major * 10000 + minor * 100 + patch. Before 0.6.0 it is not defined.
#define ZABD_VERSION_NUMBER 700

#pragma GCC visibility push(default)

namespace zabd::simple {

using Millis = std::chrono::milliseconds;
inline constexpr std::int32_t kAnyVersion = -1;

// --- errors ----------------------------------------------------------------------------------------------------------

/// The numbers are the same as in the Asio interface, and those from -1 to -999 are ZooKeeper's. Those of
/// client/error.hpp that have no name here can occur too.
enum class Errc {
    kSystemError = -1,       // refused, as on a full disk or at a limit of the server
    kConnectionLoss = -4,    // sent, but the connection broke before the reply
    kMarshallingError = -5,  // also a counter whose node holds no number
    kUnimplemented = -6,     // the server is ZooKeeper or zabd 0.6, and has no snapshots and feeds
    kOperationTimeout = -7,  // sent, but no reply in time; or no session in time
    kBadArguments = -8,      // an invalid path or setting, or a file that cannot be used
    kNoNode = -101,
    kNoAuth = -102,
    kBadVersion = -103,
    kNoChildrenForEphemerals = -108,
    kNodeExists = -110,
    kNotEmpty = -111,
    kSessionExpired = -112,
    kInvalidAcl = -114,
    kAuthFailed = -115,
    kClosed = -116,
    kQuotaExceeded = -125,
    kNotSent = -1001,          // the request was never sent, so it had no effect
    kRequestTooLarge = -1002,  // above Options::request_bytes_max
    kTooManyRequests = -1003,  // above Options::requests_max or queued_bytes_max
    kPositionTooOld = -1005,   // the server's log no longer has the changes after the position: read the subtree again
    kOtherHistory = -1006,     // the position is from before a restore, or of another ensemble: the same
    kSnapshotLost = -1007,     // the read of a subtree was interrupted, and the subtree has changed meanwhile
    kTokenUnknown = -1008,  // this and the next three end the client, like kAuthFailed. A denied permission is kNoAuth
    kTokenExpired = -1009,
    kTokenRevoked = -1010,
    kCertificateRevoked = -1011,
    kMixedContenders = 1,  // clients of both Curator and kazoo use the lock, and ignore each other
    kContenderGone = 2,    // the session expired during the wait for a grant, or its node was deleted: see Lock
    kLimitDiffers = 4,     // other clients give the semaphore another number of leases
    kFenced = 5,           // the write was refused, because its grant was lost
    kOpenPath = 6,         // the lock has an ACL, but that of its path lets anybody delete the holder
    kOutOfRange = 100,     // a counter would overflow, or a tree exceeds the limits of its cache
};

/// what() names operation, path and cause.
class Error : public std::runtime_error {
public:
    Error(Errc code, const std::string& text) : std::runtime_error(text), code_(code) {}

    [[nodiscard]] Errc code() const noexcept { return code_; }
    /// True if the same call may succeed later: the cause was the connection, the session, or the state of the servers.
    [[nodiscard]] bool is_retryable() const noexcept;
    /// True if the client cannot know whether the write took effect.
    [[nodiscard]] bool may_have_been_applied() const noexcept;

private:
    Errc code_;
};

// --- cancellation ----------------------------------------------------------------------------------------------------

/// Ends waits from another thread, for example at shutdown. A cancelled wait returns nullopt or false at once, even
/// without a server, and leaves its queue in the background. A grant that arrives at the same moment is still returned.
/// Copies share one state.
class Cancellation {
public:
    Cancellation();

    /// Ends all current and later waits that take this object. A signal handler must not call it: use sigwait().
    void cancel();
    [[nodiscard]] bool cancelled() const;
    /// Sleeps for `time`, or until cancel(). False: it is cancelled.
    bool sleep(Millis time) const;  // NOLINT(modernize-use-nodiscard): a loop may ask cancelled() instead

private:
    friend struct Access;
    struct Impl;
    std::shared_ptr<Impl> impl_;
};

// --- settings --------------------------------------------------------------------------------------------------------

/// Files are PEM or PKCS12. They are read again for a new connection if they have changed.
struct Tls {
    std::string ca{};           // CA file for verifying servers; empty: the system's trust store
    std::string certificate{};  // client certificate file for mTLS; empty: none
    std::string key{};          // private key file, unless the key is in `certificate`
    std::string password{};     // password of the private key
    std::string ca_password{};  // password of `ca`, if it is PKCS12
    std::string server_name{};  // expected name in server certificates; empty: the host that is dialled
    bool check_server_name = true;
};

struct Sasl {
    bool kerberos = false;       // false: DIGEST-MD5
    std::string user{};          // for Kerberos the principal; empty: that of the keytab or the ticket cache
    std::string password{};      // for DIGEST-MD5
    std::string keytab{};        // empty: use the tickets from kinit
    std::string ticket_cache{};  // empty: the user's default cache
    std::string server_principal = "zookeeper/_HOST";  // _HOST: the host in the connection string
};

struct Acl {
    std::int32_t permissions = 0;  // the sum of read 1, write 2, create 4, delete 8, admin 16
    std::string scheme{};
    std::string id{};
};

struct Options {
    Millis session_timeout{10'000};    // the server limits it to its own minimum and maximum
    Millis operation_timeout{30'000};  // of each request, and of the wait for the first session
    Millis connect_timeout{2'000};     // after that the client tries the next server
    std::optional<Tls> tls{};
    std::optional<Sasl> sasl{};
    bool follow_members = false;  // use the servers of /zookeeper/config in place of the connection string
    /// Gets a line for each connection that is established, refused or lost. It must not block or use the client.
    std::function<void(const std::string& line)> log{};
    /// Gets an exception that escapes from `log` or the callback of a watch, on that callback's thread.
    /// If empty, the exception is logged to standard error.
    std::function<void(std::exception_ptr)> on_callback_error{};
    /// Gets what has failed while no call waited for it: a node or a registration that cannot be created again, or a node
    /// that a destructor cannot delete. It must not block or use the client. If empty, the error goes to standard error.
    std::function<void(const Error&)> on_background_error{};
    std::vector<Acl> default_acl{};  // of new nodes for which a call names none; empty: that of their parent
    /// Servers that have lost their data refuse a client that has seen a later zxid. If this is set, the client gives up
    /// its session once that has timed out, and starts a new one there. Values and fencing tokens may then go back.
    bool accept_older_state = false;
    std::size_t request_bytes_max = 1'048'575;  // the server's jute.maxbuffer
    std::size_t reply_bytes_max = 64u << 20;    // the client closes the connection on a larger reply
    std::size_t requests_max = 1u << 20;        // unanswered requests
    std::size_t queued_bytes_max = 256u << 20;  // bytes of unanswered requests
    /// Connect to one of the nearest servers, by the round trip of TCP's handshake, in place of a random one.
    bool prefer_near = false;
    /// False: the constructor of Client returns at once, unless a setting is invalid, and the client connects when it
    /// can. on_background_error is told if it has no session after operation_timeout, and if a server refuses its
    /// credentials. Until then the state is kSuspended, and calls wait as after a lost connection.
    bool wait_for_session = true;
    /// The client presents it on each connection, before any request. Without `tls`, the network can read it.
    std::optional<std::string> token{};
    /// In place of `token`: a file with it in the first line. It is read for each connection, so that a client whose token
    /// ends goes on if the file has another by then.
    std::optional<std::string> token_file{};
};

// --- nodes -----------------------------------------------------------------------------------------------------------

enum class Mode : std::uint8_t { kPersistent, kEphemeral, kPersistentSequential, kEphemeralSequential, kContainer };

struct Stat {
    std::uint64_t czxid = 0, mzxid = 0, pzxid = 0;
    std::int64_t ctime = 0, mtime = 0;  // ms since 1970
    std::int32_t version = 0, cversion = 0, aversion = 0;
    std::int64_t ephemeral_owner = 0;
    std::int32_t data_length = 0, num_children = 0;
};

struct Node {
    std::string data;
    Stat stat;
};

/// Writes that Client::commit() applies all or not at all.
class Transaction {
public:
    /// An empty `acl` means Options::default_acl.
    Transaction& create(std::string path, std::string data = {}, Mode mode = Mode::kPersistent,
                        std::vector<Acl> acl = {});
    Transaction& set(std::string path, std::string data, std::int32_t version = kAnyVersion);
    Transaction& remove(std::string path, std::int32_t version = kAnyVersion);
    Transaction& check(std::string path, std::int32_t version = kAnyVersion);

private:
    friend struct Access;
    struct Operation {
        enum class Kind : std::uint8_t { kCreate, kSet, kRemove, kCheck } kind;
        std::string path;
        std::string data{};
        std::int32_t version = kAnyVersion;
        Mode mode = Mode::kPersistent;
        std::vector<Acl> acl{};
    };
    std::vector<Operation> operations_;
};

// --- the client ------------------------------------------------------------------------------------------------------

enum class State : std::uint8_t {
    kConnected,
    kSuspended,  // no connection; the session and its ephemeral nodes may or may not still exist
    kLost,       // session expired, ephemeral nodes deleted; kConnected follows, with a new session
    kClosed,     // final, also after a server has refused the credentials
};

struct Event {
    enum class Type : std::uint8_t {
        kCreated,
        kDeleted,
        kDataChanged,
        kChildrenChanged,  // not for a recursive watch, which reports the children themselves
        kState,            // after kConnected, read the nodes again: changes may have been missed
        kLagged,           // the callback was 1024 events behind, and these were dropped: read the nodes again
    };
    Type type = Type::kState;
    State state = State::kConnected;
    std::string path{};  // empty for kState and kLagged
};

/// Calls its callback until it is destroyed, also in later sessions of the client. The calls of one watch come in
/// order, one at a time. A callback may take long and use the client: watches share a few threads, and each callback
/// that blocks costs one more, and delays the others by 2 ms. News of grants and of the connection goes first.
/// If a callback throws, its watch stays active, and any exception but kClosed goes to Options::on_callback_error.
///
/// A watch of the connection, a value, a leader or a service begins with the current state. That first call runs on the caller's
/// thread, before the function that creates the watch returns, and its exceptions go to the caller. Later calls may
/// skip states, but never miss the last one. If a later read is refused, as by an ACL, on_callback_error gets the Error
/// once, and the watch keeps trying. A change that an ACL has hidden is noticed within three session timeouts.
/// If a server refuses the client's credentials, on_callback_error gets the reason, and the watch ends.
class Watch {
public:
    Watch(Watch&&) noexcept;
    Watch& operator=(Watch&&) noexcept;
    /// Waits for a callback that is running, unless it is called from there. So two callbacks must not destroy each
    /// other's Watch.
    ~Watch();

private:
    friend struct Access;
    struct Impl;
    explicit Watch(std::unique_ptr<Impl> impl);
    std::unique_ptr<Impl> impl_;
};

class Grant;

class Client {
public:
    /// Waits for a session, unless Options::wait_for_session is false. `servers` reads "a:2181,b:2181", and may end with
    /// a chroot such as "/app".
    explicit Client(std::string_view servers, const Options& options = {});
    /// The same with the servers, the CA and the certificate of an application's bundle, as `zabd init` writes it. If
    /// that directory is incomplete, it fails with kBadArguments.
    [[nodiscard]] static Client from_bundle(const std::string& directory, Options options = {});

    /// Ends the session, within a second. Calls that wait in other threads fail with kClosed.
    void close();
    [[nodiscard]] State state() const;
    [[nodiscard]] std::int64_t session_id() const;
    /// Reports the connection's current state, and then each change. kClosed is the last call.
    [[nodiscard]] Watch watch_state(std::function<void(State)> callback) const;
    /// Adds an identity for this and all later connections: ("digest", "user:password").
    void add_auth(std::string_view scheme, std::string_view auth);

    /// Returns the path, with the number of a sequential node. An empty `acl` means Options::default_acl.
    std::string create(std::string_view path, std::string_view data = {}, Mode mode = Mode::kPersistent,
                       const std::vector<Acl>& acl = {});
    /// The same, but first creates missing ancestors: persistent and without data. They get `acl` too, unless it would
    /// shut this client out or open a protected subtree. Then they are created as if the call had named no ACL.
    std::string create_with_parents(std::string_view path, std::string_view data = {}, Mode mode = Mode::kPersistent,
                                    const std::vector<Acl>& acl = {});
    /// Creates the node and its ancestors, as far as they are missing.
    void ensure_path(std::string_view path);
    Stat set(std::string_view path, std::string_view data, std::int32_t version = kAnyVersion);
    void set_acl(std::string_view path, const std::vector<Acl>& acl, std::int32_t aversion = kAnyVersion);
    void remove(std::string_view path, std::int32_t version = kAnyVersion);
    /// Deletes the node and all below it, and returns their number: 0 if it does not exist. Refuses "/". Up to 900 kB
    /// of paths it is one transaction; above that, an error says how many nodes were deleted.
    std::size_t remove_all(std::string_view path);
    /// Returns an entry for each operation: the path that a create has made, else an empty text.
    std::vector<std::string> commit(const Transaction& transaction);

    /// Fenced writes: applied only if the grant's node still exists at that moment, and else refused with kFenced.
    Stat set(const Grant& grant, std::string_view path, std::string_view data, std::int32_t version = kAnyVersion);
    std::vector<std::string> commit(const Grant& grant, const Transaction& transaction);

    Node get(std::string_view path);
    std::optional<Stat> exists(std::string_view path);
    /// The children's names, in no particular order.
    std::vector<std::string> children(std::string_view path);
    std::vector<Acl> get_acl(std::string_view path);
    /// Later reads see every write that any client had a reply to before this call.
    void sync();

    /// Reports changes of the node, which need not exist; with `recursive` also of all below it. The watch is set when
    /// the call returns. Needs zabd, or ZooKeeper 3.6 or later.
    [[nodiscard]] Watch watch(std::string_view path, std::function<void(const Event&)> callback,
                              bool recursive = false);
    /// Reports the node's current data, and then the new data after each change. nullopt: the node does not exist.
    [[nodiscard]] Watch watch_value(std::string_view path, std::function<void(const std::optional<Node>&)> callback);

private:
    friend struct Access;
    struct Impl;
    std::shared_ptr<Impl> impl_;
};

// --- grants ----------------------------------------------------------------------------------------------------------

enum class GrantState : std::uint8_t {
    kHeld,
    kUncertain,  // the connection is down; held again once a server has confirmed the node
    kLost,       // final
};

/// A lock, a lease or leadership. The destructor releases it in the background.
class Grant {
public:
    Grant(Grant&&) noexcept;
    Grant& operator=(Grant&&) noexcept;
    ~Grant();

    /// The fencing token, which is higher for each later grant of the same path. A process may be paused until its
    /// grant is lost, so let the resource of an exclusive lock refuse lower tokens than it has seen.
    [[nodiscard]] std::uint64_t token() const;
    /// The path of the grant's node.
    [[nodiscard]] const std::string& path() const;
    [[nodiscard]] GrantState state() const;
    [[nodiscard]] bool held() const { return state() == GrantState::kHeld; }
    /// Waits until the state differs from `seen`, for `limit` at most, and returns the state.
    [[nodiscard]] GrantState changed(GrantState seen, Millis limit) const;
    /// Reports when the grant becomes uncertain, held again, or lost; at once if it is not held now. kLost is the last
    /// call. It also comes if you release the grant while the watch exists.
    [[nodiscard]] Watch watch(std::function<void(GrantState)> callback) const;
    /// Changes what others see of the holder, such as a leader's address. The token stays. kFenced: the grant is lost.
    void set_identifier(std::string identifier);
    /// Returns when the node is gone. Has no effect on a grant that is lost. After kOperationTimeout, for example if no
    /// server is reachable, the client keeps retrying in the background.
    void release();

private:
    friend struct Access;
    struct Impl;
    explicit Grant(std::unique_ptr<Impl> impl);
    std::unique_ptr<Impl> impl_;
};

/// Which library's locks the nodes are compatible with. A semaphore cannot suit both, and treats kBoth as kCurator.
enum class Flavor : std::uint8_t { kCurator, kKazoo, kBoth };

struct LockOptions {
    std::string identifier{};  // what others see of this contender; empty: the host's name
    Flavor flavor = Flavor::kBoth;
    std::vector<Acl> acl{};  // of the nodes that it creates; empty: Options::default_acl
    /// Creates the path and missing ancestors as containers, which the server deletes when they have no children, even
    /// if they hold data. Has no effect with Flavor::kKazoo, whose path stays.
    bool container_parents = false;
};

/// A fair distributed lock. It is not re-entrant: each acquire() is a separate contender.
///
/// If the session expires during a wait, the contender queues again. But a wait with a time limit fails with the
/// retryable kContenderGone. So does a wait that began while the client held another grant, because that one is lost
/// too. The same holds for elections and semaphores.
class Lock {
public:
    Lock(const Client& client, std::string path, const LockOptions& options = {});

    [[nodiscard]] Grant acquire();
    /// nullopt if it was not acquired within `limit`. Zero means try_acquire(), also for the classes below.
    [[nodiscard]] std::optional<Grant> acquire(Millis limit);
    [[nodiscard]] std::optional<Grant> acquire(Cancellation& cancellation, std::optional<Millis> limit = {});
    /// Acquires the lock only if it is free; nullopt if it is not.
    [[nodiscard]] std::optional<Grant> try_acquire();
    /// The contenders' identifiers: the holders first, then those that wait, in their order.
    std::vector<std::string> contenders();

private:
    friend struct Access;
    friend class Election;
    struct Impl;
    explicit Lock(std::shared_ptr<Impl> impl);
    std::shared_ptr<Impl> impl_;
};

/// A lock that is shared among readers and exclusive for a writer. Both wait in one queue.
class ReadWriteLock {
public:
    ReadWriteLock(const Client& client, const std::string& path, const LockOptions& options = {});

    Lock& read() { return read_; }
    Lock& write() { return write_; }

private:
    Lock read_;
    Lock write_;
};

struct Leader {
    std::string identifier;   // see LockOptions
    std::uint64_t token = 0;  // the fencing token of its grant
};

/// Leader election. The candidate that has waited longest leads, until it releases or loses its grant. Then call lead()
/// again. Its nodes are those of Curator's LeaderLatch; Curator's LeaderSelector respects a Lock instead.
class Election {
public:
    Election(const Client& client, std::string path, const LockOptions& options = {});

    [[nodiscard]] Grant lead() { return queue_.acquire(); }
    /// nullopt if it does not lead within `limit`; it then is no candidate any more.
    [[nodiscard]] std::optional<Grant> lead(Millis limit) { return queue_.acquire(limit); }
    [[nodiscard]] std::optional<Grant> lead(Cancellation& cancellation, std::optional<Millis> limit = {}) {
        return queue_.acquire(cancellation, limit);
    }
    /// The candidates' identifiers, the leader's first.
    std::vector<std::string> candidates() { return queue_.contenders(); }
    /// Reports the current leader, and then each new one or new identifier, without taking part. nullopt: no candidate.
    [[nodiscard]] Watch watch(std::function<void(const std::optional<Leader>&)> callback) const;

private:
    Lock queue_;
};

/// A semaphore with at most `leases_max` grants at a time. All clients of a path must give the same number.
class Semaphore {
public:
    Semaphore(const Client& client, const std::string& path, std::size_t leases_max, const LockOptions& options = {});

    [[nodiscard]] Grant acquire();
    [[nodiscard]] std::optional<Grant> acquire(Millis limit);
    [[nodiscard]] std::optional<Grant> acquire(Cancellation& cancellation, std::optional<Millis> limit = {});

private:
    struct Impl;
    std::shared_ptr<Impl> impl_;
};

// --- barriers --------------------------------------------------------------------------------------------------------

/// While the barrier is set, wait() blocks. It stays set when the session that set it ends.
class Barrier {
public:
    Barrier(const Client& client, std::string path, const std::vector<Acl>& acl = {});

    /// False: it was set already.
    bool set();
    /// False: it was not set.
    bool remove();
    void wait();
    /// False: it was still set after `limit`.
    [[nodiscard]] bool wait(Millis limit);
    [[nodiscard]] bool wait(Cancellation& cancellation, std::optional<Millis> limit = {});

private:
    struct Impl;
    std::shared_ptr<Impl> impl_;
};

/// Members start together once `members` of them have arrived, and finish together once all have left. One object is
/// one member: entering twice, leaving from outside, or two calls at a time fail with kBadArguments. If the session
/// expires during enter(), that fails with kSessionExpired. While a round is open, a further member enters it at once.
/// A killed member keeps its round open until its session expires.
class DoubleBarrier {
public:
    DoubleBarrier(const Client& client, std::string path, std::size_t members, const std::vector<Acl>& acl = {});

    void enter();
    /// False: too few have arrived within `limit`, and this member withdraws.
    [[nodiscard]] bool enter(Millis limit);
    [[nodiscard]] bool enter(Cancellation& cancellation, std::optional<Millis> limit = {});
    void leave();
    /// False: others were still inside after `limit`. This member is outside in any case.
    [[nodiscard]] bool leave(Millis limit);
    [[nodiscard]] bool leave(Cancellation& cancellation, std::optional<Millis> limit = {});

private:
    struct Impl;
    std::shared_ptr<Impl> impl_;
};

// --- presence and service discovery ----------------------------------------------------------------------------------

/// An ephemeral node that is created again after an expired session, or when somebody deletes it. The destructor
/// deletes it in the background. While another session has the node, such as that of a crashed predecessor, it waits.
/// If another client replaces its node, it comes back once that node is gone. If an ACL or a quota refuses the new node,
/// it gives up. In both cases present() is false, Options::on_background_error is told, and set() throws that error.
/// Objects of one client with the same path share the node: the latest data count.
///
/// After kOperationTimeout from set() or remove(), the client keeps retrying in the background.
class EphemeralNode {
public:
    /// Waits until the node exists. Creates missing ancestors.
    EphemeralNode(const Client& client, std::string path, std::string data = {}, const std::vector<Acl>& acl = {});
    EphemeralNode(EphemeralNode&&) noexcept;
    EphemeralNode& operator=(EphemeralNode&&) noexcept;
    ~EphemeralNode();

    [[nodiscard]] const std::string& path() const;
    /// False also while the connection is down.
    [[nodiscard]] bool present() const;
    /// A node that is created again gets these data too.
    void set(std::string data);
    /// From now on, also restores the data when somebody else overwrites them.
    void guard_data();
    /// Deletes the node for good, unless another object shares it, and returns when it is gone.
    void remove();

private:
    friend class ServiceRegistry;
    struct Impl;
    explicit EphemeralNode(std::unique_ptr<Impl> impl);
    std::unique_ptr<Impl> impl_;
};

struct ServiceInstance {
    std::string name{};     // of the service
    std::string id{};       // unique in the service; empty: announce() chooses a random one
    std::string address{};  // host name or IP address
    std::optional<std::int32_t> port{};
    std::optional<std::int32_t> ssl_port{};
    std::string payload = "null";  // JSON
    bool enabled = true;           // false: it is drained, and only all_instances() has it
};

struct ServiceChange {
    std::string id{};
    std::optional<ServiceInstance> instance{};  // nullopt: it has left, or is disabled
};

/// Service discovery, with the nodes of Curator's: base/name/id. Lists of instances are ordered by id.
class ServiceRegistry {
public:
    ServiceRegistry(const Client& client, std::string base, const std::vector<Acl>& acl = {});

    /// Registers the instance for as long as the result lives, also in later sessions. If somebody else disables it in
    /// its node, it stays so until somebody enables it there. If somebody overwrites its address, that is restored.
    [[nodiscard]] EphemeralNode announce(const ServiceInstance& instance);
    /// Changes an announced instance in place, so it stays in all lists. Name and id cannot change, and may be empty.
    void update(EphemeralNode& announced, const ServiceInstance& instance);
    /// The names of all services, including those without instances.
    std::vector<std::string> services();
    /// The enabled instances. Fails with kNoAuth, and gives no shorter list, if the client may not read one of them.
    std::vector<ServiceInstance> instances(const std::string& service);
    /// The same with the disabled ones.
    std::vector<ServiceInstance> all_instances(const std::string& service);
    /// Reports the enabled instances, and then the new list after each change. Needs zabd, or ZooKeeper 3.6 or later.
    [[nodiscard]] Watch watch(const std::string& service,
                              std::function<void(const std::vector<ServiceInstance>&)> callback);
    /// The same, but after the first call only what has changed. That costs the same in a service of any size.
    [[nodiscard]] Watch watch_changes(const std::string& service,
                                      std::function<void(const std::vector<ServiceChange>&)> callback);

private:
    struct Impl;
    std::shared_ptr<Impl> impl_;
};

// --- following a subtree ---------------------------------------------------------------------------------------------

/// The place after a transaction. It is valid at every member, so a program may store it and resume there.
struct Position {
    std::int64_t history = 0;  // the cluster ID, which a restore changes
    std::uint64_t zxid = 0;

    /// Such as "2f3a9c0d11e84b76-0x200000007", as in zabctl and over HTTP.
    [[nodiscard]] std::string text() const;
    /// Fails with kBadArguments if the text is no position.
    [[nodiscard]] static Position parse(std::string_view text);
};

struct Subtree {
    std::map<std::string, Node> nodes;  // by path; empty if the root does not exist
    Position position;
};

/// Reads a node and all below it as they were at one position, while writes go on. Nodes that the client may not read are
/// missing, with all below them; for the root it fails with kNoAuth.
[[nodiscard]] Subtree read_subtree(const Client& client, const std::string& path);

struct Change {
    enum class Type : std::uint8_t {
        kCreated,
        kChanged,
        kDeleted,
        kCreatedUnreadable,  // the client may not read it, so only its deletion follows
        kReadAgain,          // the feed cannot tell what has changed at and below this path, as after a new ACL
    };
    Type type = Type::kReadAgain;
    std::string path{};
    std::string data{};                // kCreated, kChanged
    std::uint64_t zxid = 0;            // the changes of one transaction have the same
    std::int64_t time = 0;             // ms since 1970
    std::int32_t version = 0;          // kChanged
    std::int64_t ephemeral_owner = 0;  // kCreated
};

struct Changes {
    std::vector<Change> list;  // of whole transactions; empty if only the position has moved
    Position position;         // after them
};

/// Every change at and below a path after a position, in commit order. It goes on by itself after a lost connection,
/// leader or session. If the program does not call next(), the feed falls behind, and keeps only a few MiB.
class Feed {
public:
    Feed(const Client& client, std::string path, Position after);

    /// Fails with kPositionTooOld or kOtherHistory in place of a gap, and with kNoAuth if the root may not be read.
    [[nodiscard]] Changes next();
    /// nullopt if nothing has come within `limit`. No change is lost then.
    [[nodiscard]] std::optional<Changes> next(Millis limit);
    [[nodiscard]] std::optional<Changes> next(Cancellation& cancellation, std::optional<Millis> limit = {});

private:
    struct Impl;
    std::shared_ptr<Impl> impl_;
};

// --- shared data -----------------------------------------------------------------------------------------------------

struct TreeCacheOptions {
    std::size_t nodes_max = 1'000'000;
    std::size_t bytes_max = 256u << 20;  // total size of paths and data
};

struct TreeEvent {
    enum class Type : std::uint8_t {
        kAdded,
        kChanged,
        kRemoved,
        kFresh,   // the copy is up to date
        kStale,   // see fresh(); kFresh follows the changes that were missed
        kLagged,  // the callback was 16384 events behind, and these were dropped: look at the copy again
    };
    Type type = Type::kFresh;
    std::string path{};  // only for the first three
};

/// A local copy of a node, which need not exist, and of all below it. It follows the server, and lookups need no
/// request. Nodes that the client may not read are missing, so add identities first. The copy is always a state that the
/// tree had; with ZooKeeper or zabd 0.6 it may mix moments, and notices a new ACL late.
/// If the tree outgrows the limits, the cache stops for good, and lookups fail with kOutOfRange.
class TreeCache {
public:
    /// Waits until the tree is loaded.
    TreeCache(const Client& client, const std::string& path, const TreeCacheOptions& options = {});

    [[nodiscard]] std::optional<Node> find(std::string_view path) const;
    /// The children's names, sorted.
    [[nodiscard]] std::vector<std::string> children(std::string_view path) const;
    /// False while the connection is down, the tree is loaded again, or the copy has been behind for two seconds.
    /// Lookups then use the old copy.
    [[nodiscard]] bool fresh() const;
    /// Later lookups see every write that any client had a reply to before this call.
    void sync();
    /// Reports the copy's changes since its construction, beginning with kAdded for each node. Only once per cache.
    [[nodiscard]] Watch watch(std::function<void(const TreeEvent&)> callback);

private:
    struct Impl;
    std::shared_ptr<Impl> impl_;
};

/// A 64-bit counter, with the node of Curator's DistributedAtomicLong. A change that returns was applied exactly once,
/// even if its reply was lost. If it throws, see Error::may_have_been_applied().
class Counter {
public:
    Counter(const Client& client, std::string path, const std::vector<Acl>& acl = {});

    /// 0 if there is no node.
    std::int64_t get();
    /// Returns the new number.
    std::int64_t add(std::int64_t amount);
    void set(std::int64_t number);
    /// False: the number was not `expected`.
    bool compare_and_set(std::int64_t expected, std::int64_t number);

private:
    struct Impl;
    std::shared_ptr<Impl> impl_;
};

/// An entry of a queue, which no other consumer gets meanwhile. Without done(), the destructor gives it back.
class QueueClaim {
public:
    QueueClaim(QueueClaim&&) noexcept;
    QueueClaim& operator=(QueueClaim&&) noexcept;
    ~QueueClaim();

    /// One, unless another library has put several into the entry.
    [[nodiscard]] const std::vector<std::string>& messages() const;
    /// Deletes the entry. False: the claim has ended, as with its session, and another consumer may get the entry.
    bool done();

private:
    friend class Queue;
    struct Impl;
    explicit QueueClaim(std::unique_ptr<Impl> impl);
    std::unique_ptr<Impl> impl_;
};

/// A first-in, first-out queue that delivers each entry at least once. Its nodes are those of Curator's DistributedQueue
/// with the lockPath `path` + "-locks".
class Queue {
public:
    Queue(const Client& client, const std::string& path, const std::vector<Acl>& acl = {});

    /// If the reply is lost, it throws, and the entry may be there.
    void put(const std::string& message);
    /// nullopt if there was no entry within `limit`.
    [[nodiscard]] std::optional<QueueClaim> claim(Millis limit);
    [[nodiscard]] std::optional<QueueClaim> claim(Cancellation& cancellation, std::optional<Millis> limit = {});

private:
    struct Impl;
    std::shared_ptr<Impl> impl_;
};

}  // namespace zabd::simple

#pragma GCC visibility pop
