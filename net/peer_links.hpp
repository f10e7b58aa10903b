// Connections between the servers of an ensemble, on the election port and on the quorum port.
//
// Election  There is one connection for each pair of servers, dialled by the server with the larger id. The server with
//           the smaller id asks for it: it dials, sends its hello and closes, and the other one dials back. At most one
//           message is queued per peer, and a newer message replaces it. A message that the old connection has taken is
//           not repeated on a new one, because it may be out of date: on on_election_link(peer, true), send the current
//           vote. Only servers of the configuration are accepted and dialled. Frames that are posted wait behind these
//           messages, in order, and are lost with their connection.
// Guests    With admits_guests, or without peers, up to incoming_max other servers get a connection when they ask.
// Strangers have a trusted certificate for none of our hosts, and are refused. But a server without peers must hear of
//           an ensemble that has it as a member. It reads a stranger's election frames, and sends it none.
// Quorum    A learner dials the quorum port of its leader. Bytes are passed on uninterpreted.
// Observers ZooKeeper's dial observer_port of any voter. A learner relays them to its leader (observer_relays.hpp). For
//           every other server that port is a second quorum port.
// Addresses A server may have several. It listens on all that it can, and is dialled at the first that answers.
// Turns     Sent bytes are collected and written once per turn of the event loop.
// Threads   Everything runs on the thread of the io_context, except name lookups, which are repeated for each
//           connection.
// Events    None is called for a link after close(link).
// Bounds    An election frame has at most frame_bytes_max bytes. If more than congested_bytes are queued for a quorum
//           link, on_peer_congested(link, true) is called, and on_peer_congested(link, false) when at most
//           relieved_bytes are left. Above outbox_bytes_max the link is closed. On the election port at most
//           incoming_max connections may have sent no complete hello, each for at most hello_timeout; a further one
//           replaces the oldest. On the quorum port incoming_max connections, plus one for each server of the
//           configuration, are accepted, and further ones closed; their owner must close those that stay silent.
#pragma once

#include "base/ids.hpp"
#include "base/result.hpp"
#include "sasl/options.hpp"
#include "wire/election_packets.hpp"
#include "wire/server_lines.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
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

/// TLS between servers. Both sides show certificates.
struct PeerTls {
    tls::Endpoint* endpoint = nullptr;  // must outlive the links. Null: no TLS at all
    bool dials = false;                 // false: only incoming connections may speak TLS
    bool accepts_plain = true;          // the peer's first byte decides
};

class SaslWorker;

/// SASL between servers. All that is pointed to must outlive the links.
struct PeerSasl {
    const sasl::ClientOptions* login = nullptr;  // null: this server dials without a login
    const sasl::ServerOptions* check = nullptr;  // null: it does not know logins of others
    bool required = false;                       // it refuses servers that do not log in
    SaslWorker* login_worker = nullptr;          // may wait for a KDC, so it is not the next one
    SaslWorker* check_worker = nullptr;
};

struct PeerLinksOptions {
    ServerId self{};
    std::vector<PeerAddress> peers{};  // all servers of the configuration, including this one
    bool listen_on_all = false;        // false: only on the addresses of this server's own entry
    std::uint16_t observer_port = 0;   // 0: none
    std::size_t frame_bytes_max = wire::kNotificationBytesMax;
    std::size_t posted_bytes_max = 16 << 20;  // for each peer
    std::size_t congested_bytes = 1 << 20;
    std::size_t relieved_bytes = 256 << 10;
    std::size_t outbox_bytes_max = 256 << 20;
    std::size_t incoming_max = 64;
    std::chrono::milliseconds election_dial_timeout{5'000};
    std::chrono::milliseconds leader_dial_timeout{2'000};  // per attempt
    std::chrono::milliseconds hello_timeout{10'000};
    std::chrono::milliseconds callback_timeout{1'000};  // how long a peer with a larger id has to dial back
    std::chrono::milliseconds redial_min{50};           // pause between attempts; doubles up to redial_max
    std::chrono::milliseconds redial_max{1'000};
    std::chrono::milliseconds leader_retry_pause{50};
    int leader_attempts = 5;
    PeerTls tls{};
    PeerSasl sasl{};
    bool admits_guests = false;  // servers that shall join, or that know newer members

    /// Of all peers.
    [[nodiscard]] std::vector<std::string> hosts() const;
};

/// A problem that an operator may have to fix.
struct PeerWarning {
    enum class Kind : std::uint8_t {
        kUnreachable,    // a server of the configuration; `about` is its id
        kNotAServer,     // something else than a server connected to the election port; `about` is its address
        kNotConfigured,  // a server that is not in the configuration; `about` is its address
        kOurId,          // another server has this server's id; `about` is its address
        kHandshake,      // TLS or SASL failed on an incoming connection; `about` is its address
        kCannotListen,   // on a port that this server can do without; `about` is the port's address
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
    virtual void on_peer_congested(LinkId link, bool congested) = 0;
    /// Called every time the problem occurs, so it may come often.
    virtual void on_peer_warning(const PeerWarning& /*warning*/) {}
    /// All available input was delivered: send the resulting output now.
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

    /// Listens on its ports. ErrorKind::kIo names the address and the cause. If this server's own name does not lead
    /// to this machine yet, it is no error: the server listens as soon as it does, and calls no other server before,
    /// because one that the others cannot reach must not take part in an election.
    Result<void> listen();
    /// Why it does not listen yet; empty: it does.
    [[nodiscard]] std::string listen_error() const;

    /// The configuration has changed; this server is among `peers`. Connections stay. If our own address is another
    /// one, the server listens there, and tries again every second while that fails.
    void set_peers(std::vector<PeerAddress> peers);

    /// Queues a message for a server of the configuration. Without a connection it dials until one is up.
    void send_election(ServerId to, std::string_view payload);
    /// Sends a message only if there is a connection on which nothing waits. It never replaces a queued one.
    void offer_election(ServerId to, std::string_view payload);
    /// Queues a frame that is not urgent. False: there is no connection, or posted_bytes_max would be exceeded.
    [[nodiscard]] bool post_election(ServerId to, std::string_view payload);
    /// Whether the peer is in the configuration, and has shown a trusted certificate on its election connection.
    [[nodiscard]] bool is_verified_member(ServerId peer) const;

    /// Ends in on_peer_opened or on_peer_unreachable. Cancels an earlier attempt that is still running.
    void dial_leader(ServerId leader);
    /// Here and below, a link that no longer exists is ignored.
    void send(LinkId link, std::string_view bytes);
    /// Whether a learner's link is plain although this server dials with TLS.
    [[nodiscard]] bool exposed(LinkId link) const;
    /// Closes at once. Queued bytes are sent only as far as the system accepts them without blocking.
    void close(LinkId link);
    /// While held, nothing is read from the link, so that its peer has to wait.
    void hold_input(LinkId link, bool held);

    /// Sends the data that `pull` returns: after everything sent before this call, and before everything sent later.
    /// `pull` is called whenever few bytes are queued; `done` is called after the last byte was queued. Both are
    /// released when the stream has ended or the link is gone. Only one stream per link at a time. The event loop calls
    /// both; `pull` must not call PeerLinks.
    void send_stream(LinkId link, std::function<StreamPull(std::string& chunk)> pull, std::function<void()> done);
    void resume_stream(LinkId link);

    /// Writes queued bytes now instead of at the end of the turn.
    void flush();

private:
    struct Impl;
    std::shared_ptr<Impl> impl_;
};

}  // namespace zabd::net
