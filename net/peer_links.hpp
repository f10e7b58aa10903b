// Connections between the servers of an ensemble, on the election port and on the quorum port.
//
// - Each pair of servers has one election connection, dialled by the server with the larger id. The other server
//   requests it by dialling, sending its hello and closing. At most one message is queued per peer, and a newer one
//   replaces it. A message that was written to an old connection is not resent, because it may be stale: send the
//   current vote in on_election_link(peer, true). Only configured servers are dialled unasked. Posted frames are
//   sent after these messages, in order, and are lost with their connection.
// - A guest is a server outside the configuration, such as one that is being added. Up to incoming_max guests may
//   connect, and are answered.
// - A stranger is a guest whose trusted certificate or service principal is for no member's host. It may connect only
//   to the election port, and gets only answer_stranger().
// - A learner dials the quorum port of its leader. Bytes are passed on uninterpreted.
// - ZooKeeper observers connect to observer_port of any voter. A learner relays them to its leader
//   (observer_relays.hpp). On any other server that port acts as a second quorum port.
// - A server may have several addresses. It listens on all that it can bind, and peers use the first that answers.
// - Sent bytes are collected and written once per turn of the event loop.
// - No event handler is called for a link after close(link).
//
// Threads   Everything runs on the thread of the io_context, except name lookups, which are repeated for each
//           connection.
// Bounds    An election frame has at most frame_bytes_max bytes. The owner of a quorum link paces its output with
//           await_drained(). Above outbox_bytes_max the link is closed. On the election port at most
//           incoming_max connections may have sent no complete hello, each for at most hello_timeout; a further one
//           replaces the oldest. On the quorum port incoming_max connections, plus one for each server of the
//           configuration, are accepted, and further ones closed; their owner must close those that stay silent.
#pragma once

#include "base/ids.hpp"
#include "base/result.hpp"
#include "net/sasl/options.hpp"
#include "wire/election_packets.hpp"
#include "wire/server_lines.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace boost::asio {
class io_context;
}

namespace zabd::tls {
class Endpoint;
}

namespace zabd::net {

struct PeerAddress {
    ServerId server{};
    // One for each of its networks. Hosts are names or addresses, IPv6 without brackets.
    std::vector<wire::Endpoint> quorum{};
    std::vector<wire::Endpoint> election{};
};

/// Mutual TLS (mTLS) between servers.
struct PeerTls {
    tls::Endpoint* endpoint = nullptr;  // must outlive the links. Null: no TLS at all
    bool dials = false;                 // false: only incoming connections may speak TLS
    bool accepts_plain = true;          // port unification: TLS is detected by the first byte
};

class SaslWorker;

/// SASL authentication between servers. The objects pointed to must outlive the links.
struct PeerSasl {
    const sasl::ClientOptions* login = nullptr;  // null: outgoing connections do not authenticate
    const sasl::ServerOptions* check = nullptr;  // null: incoming connections are not authenticated
    bool required = false;                       // reject servers that do not authenticate
    SaslWorker* login_worker = nullptr;          // separate from check_worker, as it may block on a KDC
    SaslWorker* check_worker = nullptr;
};

struct PeerLinksOptions {
    ServerId self{};
    std::vector<PeerAddress> peers{};  // all servers of the configuration, including this one
    bool listen_on_all = false;        // false: only on the addresses of this server's own entry
    std::uint16_t observer_port = 0;   // 0: none
    std::size_t frame_bytes_max = wire::kNotificationBytesMax;
    std::size_t posted_bytes_max = 16 << 20;  // for each peer
    std::size_t corked_bytes_max = 64 << 10;
    std::size_t congested_bytes = 1 << 20;  // see observer_relays.hpp
    std::size_t relieved_bytes = 256 << 10;
    std::size_t outbox_bytes_max = 256 << 20;
    std::size_t incoming_max = 64;
    std::chrono::milliseconds election_dial_timeout{5'000};
    std::chrono::milliseconds leader_dial_timeout{2'000};  // per attempt
    std::chrono::milliseconds hello_timeout{10'000};
    std::chrono::milliseconds callback_timeout{1'000};  // how long a peer with a larger id has to dial back
    std::chrono::milliseconds redial_min{50};           // pause between attempts; doubles up to redial_max
    std::chrono::milliseconds redial_max{1'000};
    std::chrono::milliseconds mistaken_pause{10'000};  // see PeerLinks::disown()
    std::chrono::milliseconds leader_retry_pause{50};
    std::chrono::milliseconds standby_lifetime{3'000};  // see standby_link.hpp
    std::chrono::milliseconds standby_renewal{8'000};
    int leader_attempts = 5;
    PeerTls tls{};
    PeerSasl sasl{};
    bool reconfigurable = false;  // servers may join, and members may move
    bool standalone = false;      // only the election port is opened
    /// Where this server listens if `peers` give it another machine's host at the start (peer_listeners.hpp).
    std::optional<wire::Endpoint> election_former{};

    /// The quorum hosts of all peers.
    [[nodiscard]] std::vector<std::string> hosts() const;
    [[nodiscard]] bool lists(std::optional<ServerId> server) const;
};

/// A problem that an operator may have to fix.
struct PeerWarning {
    enum class Kind : std::uint8_t {
        kUnreachable,    // a server of the configuration; `about` is its id
        kNotAServer,     // something else than a server connected to the election port; `about` is its address
        kNotConfigured,  // a server that is not in the configuration; `about` is its address
        kOurId,          // another server has this server's id; `about` is its address
        kHandshake,      // TLS or SASL failed on an incoming connection; `about` is its address
        kCannotListen,   // on an optional port; `about` is the port's address
    } kind;
    std::string about;
    std::string text;  // text received from the network is escaped
};

/// Implemented by the owner of the links. Calls come one at a time, on the thread of the io_context, and never from
/// within a call to PeerLinks. Views are valid during the call.
class PeerEvents {
public:
    virtual void on_election_frame(ServerId from, std::string_view payload) = 0;
    virtual void on_stranger_frame(ServerId /*from*/, std::string_view /*payload*/) {}
    /// `up` is true for every new connection, and false whenever one breaks or an attempt fails.
    virtual void on_election_link(ServerId peer, bool up) = 0;
    virtual void on_peer_opened(LinkId link, bool dialled) = 0;
    /// The last dial_leader() failed.
    virtual void on_peer_unreachable() = 0;
    virtual void on_peer_bytes(LinkId link, std::string_view bytes) = 0;
    /// Not called for links that were closed with close().
    virtual void on_peer_closed(LinkId link) = 0;
    virtual void on_peer_drained(LinkId link) = 0;
    /// Called every time the problem occurs, so it may come often.
    virtual void on_peer_warning(const PeerWarning& /*warning*/) {}
    /// Input was delivered: send the resulting output now.
    virtual void on_turn_end() = 0;

protected:
    ~PeerEvents() = default;
};

/// Result of asking a stream's source for more data.
enum class StreamPull : std::uint8_t {
    kChunk,   // the string holds the next data; ask again
    kLater,   // no data yet: ask again after resume_stream()
    kEnd,     // the stream is complete; the string is empty
    kBroken,  // reading failed: the link is closed
};

class PeerLinks {
public:
    /// `io` and `events` must outlive the object. `io` runs on one thread. Do not destroy the object from within a call
    /// to `events`.
    PeerLinks(boost::asio::io_context& io, PeerLinksOptions options, PeerEvents& events);
    ~PeerLinks();

    /// Opens the ports. An error names the address and the cause. It is no error if this server's host name does
    /// not resolve to this machine yet. The server then listens as soon as it does, and dials no peer until then,
    /// because an unreachable server must not take part in an election.
    Result<void> listen();
    /// Why a required port is not open yet. Empty if all are.
    [[nodiscard]] std::string listen_error() const;

    /// Applies a reconfiguration. `peers` includes this server. Existing connections stay open. If this server's
    /// address has changed, it listens on the new one, and retries every second on failure.
    void set_peers(std::vector<PeerAddress> peers);

    /// Queues a message for a server of the configuration. Without a connection it dials until one is up.
    void send_election(ServerId to, std::string_view payload);
    /// Sends a message only if there is a connection on which nothing waits. It never replaces a queued one.
    void offer_election(ServerId to, std::string_view payload);
    /// The same for the sender of on_stranger_frame().
    void answer_stranger(ServerId to, std::string_view payload);
    /// Queues a frame that is not urgent. False: there is no connection, or posted_bytes_max would be exceeded.
    [[nodiscard]] bool post_election(ServerId to, std::string_view payload);
    /// Another server is at the end of the peer's election connection. Closes it, and does not dial the peer at that
    /// address for mistaken_pause, unless the peer connects from there.
    void disown(ServerId peer);
    /// Whether the peer is in the configuration, and has presented a trusted certificate on its election connection.
    [[nodiscard]] bool is_verified_member(ServerId peer) const;

    /// Ends in on_peer_opened or on_peer_unreachable. Cancels an earlier attempt that is still running.
    void dial_leader(ServerId leader);
    /// Keeps a connection ready for dial_leader(), until standby_lifetime after the last call. It causes no event here.
    void keep_standby(ServerId server);
    /// Here and below, a link that no longer exists is ignored.
    void send(LinkId link, std::string_view bytes);
    /// Whether a learner's link is plain although this server dials with TLS.
    [[nodiscard]] bool exposed(LinkId link) const;
    /// Closes at once. Queued bytes are sent only as far as the system accepts them without blocking.
    void close(LinkId link);
    /// Backpressure: while held, the link is not read.
    void hold_input(LinkId link, bool held);
    /// on_peer_drained() is called once, in a later turn, when less than relieved_bytes are queued.
    void await_drained(LinkId link);

    /// Sends the data that `pull` returns: after everything sent before this call, and before everything sent later.
    /// `pull` is called whenever few bytes are queued; `done` is called after the last byte was queued. Both are
    /// released when the stream has ended or the link is gone. Only one stream per link at a time. The event loop calls
    /// both; `pull` must not call PeerLinks.
    void send_stream(LinkId link, std::function<StreamPull(std::string& chunk)> pull, std::function<void()> done);
    void resume_stream(LinkId link);

    /// Until flush(), a quorum link writes only once corked_bytes_max are queued, or if it streams.
    void cork();
    /// Writes queued bytes now instead of at the end of the turn.
    void flush();

private:
    struct Impl;
    std::shared_ptr<Impl> impl_;
};

}  // namespace zabd::net
