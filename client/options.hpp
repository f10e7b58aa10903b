// The settings of a client. They are fixed at construction.
#pragma once

#include "client/error.hpp"
#include "client/types.hpp"

#include <cstddef>
#include <exception>
#include <functional>
#include <optional>
#include <string>

namespace zabd::client {

/// Files are PEM or PKCS12. They are read again for a new connection if they have changed.
struct Tls {
    std::string ca{};           // CA file for verifying servers; empty: the system's trust store
    std::string certificate{};  // client certificate file for mTLS, and the x509 identity; empty: none
    std::string key{};          // private key file, unless the key is in `certificate`
    std::string password{};     // password of the private key
    std::string ca_password{};  // password of `ca`, if it is PKCS12
    std::string server_name{};  // expected name in server certificates; empty: the host that is dialled
    bool check_server_name = true;
};

/// The client authenticates on each connection, before any request. If authentication fails, the state is kAuthFailed.
struct Sasl {
    bool kerberos = false;       // GSSAPI; false: DIGEST-MD5
    std::string user{};          // for Kerberos the principal; empty: that of the keytab or the ticket cache
    std::string password{};      // for DIGEST-MD5
    std::string keytab{};        // empty: use the tickets from kinit
    std::string ticket_cache{};  // empty: the user's default cache
    std::string server_principal = "zookeeper/_HOST";  // _HOST: the host in the connection string
};

struct Options {
    Millis session_timeout{10'000};    // requested; the server limits it to its own minimum and maximum
    Millis operation_timeout{30'000};  // for operations without a timeout of their own; also runs while disconnected
    /// Time for one server to accept the connection, and again for it to reply to the connect request. After that the
    /// client tries the next server. The time for the reply doubles with each failed round of servers, up to the
    /// session's timeout divided by their number.
    Millis connect_timeout{2'000};
    /// After a full round of servers the client waits a random time of at most this. The limit doubles with each round.
    Millis backoff_min{100};
    Millis backoff_max{10'000};        // upper bound of that limit
    std::optional<Session> session{};  // an existing session to resume; State::kLost if it has expired
    bool renew_session = true;         // start a new session when the server reports that the current one has expired
    bool allow_read_only = false;      // accept a server without a quorum, and keep looking for one that has a quorum
    bool retry_reads = true;           // retry unanswered reads after a connection loss
    bool shuffle_hosts = true;         // try the servers in random order
    std::size_t request_bytes_max = 1'048'575;  // the server's jute.maxbuffer: it closes the connection above this
    std::size_t reply_bytes_max = 64u << 20;    // the client closes the connection on a larger reply
    std::size_t requests_max = 1u << 20;        // unanswered requests; above this, calls fail with kTooManyRequests
    std::size_t queued_bytes_max = 256u << 20;  // bytes of unanswered requests; above this, kTooManyRequests too
    /// Gets a line for each connection that is established, refused or lost, with the reason. The client calls it from
    /// its own work, so it must not block.
    std::function<void(const std::string& line)> log{};
    std::optional<Tls> tls{};  // "tls://" before the connection string stands for Tls{}
    std::optional<Sasl> sasl{};
    /// Watch /zookeeper/config, and use its members in place of the connection string. When they change, the clients
    /// that must move for an even load do so, each at a random time within a quarter of its session's timeout.
    bool follow_members = false;
    /// Gets an exception that escapes from `log` or a completion handler of a BlockingClient, on that callback's
    /// thread. If empty, the exception is logged to standard error.
    std::function<void(std::exception_ptr)> on_callback_error{};
    /// If set, it makes each connection, in place of TCP and TLS. It returns a connected stream socket, which the
    /// client then owns, or -1 with errno set. It must neither block nor fork.
    std::function<int()> open_socket{};
    /// Of new nodes for which a call or a recipe names none. Empty: parent_acl().
    AclList default_acl{};
    /// Servers that have lost their data refuse a client that has seen a later zxid. If this is set, the client gives up
    /// its session once that has timed out, and starts a new one there. Values and fencing tokens may then go back.
    bool accept_older_state = false;
    /// Gets what has failed in the background while no call waited for it: a node of a recipe that cannot be created
    /// again, or deleted. It runs on the client's executor. If empty, the error is logged to standard error.
    std::function<void(const Failure&)> on_background_error{};
    /// Connect to one of the nearest servers, by the round trip of TCP's handshake, in place of a random one.
    bool prefer_near = false;
    /// False: Client::connect() and the constructor of BlockingClient return at once, unless a setting is invalid, and
    /// the client connects when it can. on_background_error is told if it has no session after operation_timeout, and
    /// if a server refuses its credentials.
    bool wait_for_session = true;
    /// The client presents it on each connection, before any request. Without `tls`, the network can read it.
    std::optional<std::string> token{};
    /// In place of `token`: a file with it in the first line. It is read for each connection, so that a client whose token
    /// ends goes on if the file has another by then.
    std::optional<std::string> token_file{};
    /// False: the client does without its token at ZooKeeper and zabd 0.6, and in plaintext to another machine.
    bool token_required = true;
};

}  // namespace zabd::client
