// The network between servers: quorum links and election messages, over paths that can delay, lose, stop and break.
//
// - A path is one direction between two servers. While a path is cut, what is sent waits, because TCP retransmits until
//   it succeeds. For the same reason loss only causes delay. A machine without power answers nothing.
// - Quorum links are byte streams: in order, once, split anywhere. If one end has forgotten its link, the other end
//   gets a reset once its bytes reach that machine. A link that was silenced is never reset.
// - There is one election link per pair of servers. A message replaces one that still waits. The last message is sent
//   again on a new link, so it may arrive twice.
// - If an address leads to another server, only the dialling end is mistaken, because it has sent its id in a hello.
// - Bandwidth is unlimited unless set. Then the links of a path take turns, one segment each, so a backlog on the
//   quorum link does not delay the election link. An election message is one segment.
#pragma once

#include "base/ids.hpp"
#include "tests/sim/stage.hpp"

#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace zabd::sim {

/// A server's end of the mesh. The mesh never calls it from within a call by the same server.
class MeshEnd {
public:
    virtual ~MeshEnd() = default;
    [[nodiscard]] virtual bool listens() const = 0;
    /// Whether it accepts connections on the quorum port. Servers other than zabd do so only when they are to lead.
    [[nodiscard]] virtual bool takes_learners() const { return listens(); }
    /// How long it keeps trying to connect to a quorum port that refuses it, while that server is up.
    [[nodiscard]] virtual Duration patience() const { return seconds(1); }
    virtual void on_peer_opened(LinkId link, bool dialled, ServerId peer) = 0;
    virtual void on_peer_unreachable() = 0;
    virtual void on_peer_bytes(LinkId link, std::string bytes) = 0;
    virtual void on_peer_closed(LinkId link) = 0;
    virtual void on_peer_drained(LinkId link) = 0;
    virtual void on_election(ServerId from, std::string payload) = 0;
    virtual void on_election_link(ServerId peer, bool up) = 0;
};

class Mesh {
public:
    explicit Mesh(Stage& stage) : stage_(stage) {}
    void attach(ServerId server, MeshEnd& end) { machines_[server].end = &end; }

    // --- the servers' ---
    /// Answered by on_peer_opened() or on_peer_unreachable(). Cancels an earlier attempt.
    void dial(ServerId from, ServerId to);
    /// As net::PeerLinks::keep_standby().
    void keep_standby(ServerId from, ServerId to);
    void send(LinkId link, std::string_view bytes);
    /// Answered by on_peer_drained().
    void await_drained(LinkId link);
    /// The caller gets no more calls for this link.
    void close(LinkId link);
    void send_election(ServerId from, ServerId to, std::string payload);
    /// Only if there is a link whose socket buffer has room.
    void offer_election(ServerId from, ServerId to, std::string payload);
    /// As net::PeerLinks::disown().
    void disown(ServerId from, ServerId dialled);
    void server_up(ServerId server);
    /// `power`: the machine lost power, so the other ends notice nothing until it is up again.
    void server_down(ServerId server, bool power);

    // --- faults ---
    void cut(ServerId from, ServerId to);
    void mend(ServerId from, ServerId to);
    [[nodiscard]] bool is_cut(ServerId from, ServerId to) const;
    /// Nothing was wrong with the path at any moment after that time.
    [[nodiscard]] bool clear_since(ServerId from, ServerId to, Time time) const;
    /// Attempts to connect to any quorum port get no answer. Links that exist go on.
    void block_quorum_ports(Duration time) { blocked_until_ = stage_.queue.now() + time; }
    /// What happens to attempts to connect to one server's ports. Links that exist go on.
    enum class Firewall : std::uint8_t { kOpen, kDropsQuorum, kRejectsQuorum, kDropsElection };
    void set_firewall(ServerId server, Firewall rule) { machines_[server].firewall = rule; }
    [[nodiscard]] Firewall firewall(ServerId server) const { return machines_.at(server).firewall; }
    /// Whoever dials `dialled` from now on reaches `reached`.
    void lead_address_to(ServerId dialled, ServerId reached) { machines_[dialled].address_leads_to = reached; }
    /// From now on bytes on quorum links wait until release(). Bytes sent before still arrive.
    void hold(ServerId from, ServerId to) { path(from, to).held = true; }
    void release(ServerId from, ServerId to);
    /// Bytes arrive late by up to `by`, with a delay of its own for each link.
    void delay(ServerId from, ServerId to, Duration time, Duration by);
    void lose(ServerId from, ServerId to, Duration time) { path(from, to).lossy_until = stage_.queue.now() + time; }
    void narrow(ServerId from, ServerId to, Duration time, std::uint64_t bytes_per_ms);
    /// The existing links between the two carry nothing any more, and neither end is told.
    void silence(ServerId one, ServerId other);
    /// The links between the two break, and bytes on their way are lost in part.
    void reset(ServerId one, ServerId other);
    /// Lasts until heal(). 0: unlimited.
    void set_bandwidth(ServerId from, ServerId to, std::uint64_t bytes_per_s) {
        path(from, to).bytes_per_s = bytes_per_s;
    }
    /// A packet takes half of it each way, on top of the usual small delay. Distance is no fault, so heal() keeps it.
    void set_round_trip(ServerId one, ServerId other, Duration time) {
        path(one, other).distance = path(other, one).distance = time / 2;
    }
    /// Of each link. As in net/peer_links.hpp, only bytes that do not fit the socket buffer have to drain.
    struct Buffers {
        std::uint64_t socket_bytes = 0;
        std::uint64_t relieved_bytes = 128 << 10;
        std::uint64_t election_socket_bytes = 64 << 10;
    };
    void set_buffers(const Buffers& buffers) { buffers_ = buffers; }
    void heal();

private:
    /// A link that the dialling server does not know of yet.
    struct Standby {
        LinkId id{};
        Time ready{0};
        Time until{0};
    };
    struct Machine {
        MeshEnd* end = nullptr;
        bool powered = true;
        std::uint64_t dials = 0;
        Firewall firewall = Firewall::kOpen;
        std::optional<ServerId> address_leads_to;
        std::map<ServerId, Standby> standbys;
    };
    struct Path {
        Duration distance{0};
        bool cut = false;
        bool held = false;
        Time mistaken_until{0};  // the address is not dialled while it leads to another server
        Time delayed_until{0};
        Duration delay{0};
        Time lossy_until{0};
        Time narrow_until{0};
        std::uint64_t bytes_per_ms = 0;
        Time troubled_until{0};         // by a fault, or by bytes that one has delayed
        std::uint64_t bytes_per_s = 0;  // 0: unlimited
        Time busy_until{0};             // with the segments that have their turn
    };
    struct Piece {
        std::string bytes;
        Time ready{0};
        bool last = false;   // ends the stream
        bool held = false;   // until the path is released
        bool paced = false;  // `ready` includes its turn on the path
    };
    /// What one end has sent and the other has not received.
    struct Stream {
        std::deque<Piece> pieces;
        std::uint64_t bytes = 0;
        Time arrival{0};     // of the last piece
        bool waits = false;  // waits for a scheduled event, not for the path
        bool awaits_drained = false;
    };
    struct End {
        ServerId server{};
        ServerId taken_for{};  // by the other end
        LinkId id{};
        bool open = false;
        Stream sent;
    };
    struct Link {
        std::array<End, 2> ends;
        bool election = false;
        bool silent = false;
    };
    using LinkNumber = std::uint64_t;
    using Pair = std::pair<ServerId, ServerId>;  // ascending
    struct Election {
        LinkNumber link = 0;                   // 0: none
        std::map<ServerId, std::string> last;  // by its sender
        std::map<ServerId, bool> dialling;
    };

    [[nodiscard]] Path& path(ServerId from, ServerId to) { return paths_[{from, to}]; }
    [[nodiscard]] static Pair pair_of(ServerId one, ServerId other) {
        return one < other ? Pair{one, other} : Pair{other, one};
    }
    void trouble(ServerId from, ServerId to, Duration time);
    [[nodiscard]] bool passes(ServerId from, ServerId to);
    [[nodiscard]] Duration latency(ServerId from, ServerId to, std::uint64_t bytes);

    struct Dialling {
        ServerId from{};
        ServerId to{};
        bool election = false;
        std::uint64_t number = 0;
        Time until{0};
        Time begun{0};
    };
    void try_dial(const Dialling& dialling);
    [[nodiscard]] bool given_up(const Dialling& dialling);
    [[nodiscard]] ServerId reached_by(const Dialling& dialling);
    [[nodiscard]] bool dropped(const Dialling& dialling);
    void connect(const Dialling& dialling);
    void announce(const Dialling& dialling, LinkId id);
    [[nodiscard]] bool is_open(LinkId id) const;
    void connect_election(const Dialling& dialling);
    void fail(const Dialling& dialling);

    LinkNumber make_link(ServerId from, ServerId to, bool election);
    void push(LinkNumber number, std::size_t from, std::string bytes, bool last);
    void pump(LinkNumber number, std::size_t from);
    void pace(Path& way, Piece& piece);
    void deliver(LinkNumber number, std::size_t from, Piece piece);
    void notify_closed(LinkNumber number, std::size_t at);
    void report_drained(LinkId id);
    void drop_if_over(LinkNumber number);
    void forget(LinkNumber number);
    /// The open end at which `from` sends to the server that it takes for `to`.
    [[nodiscard]] std::optional<std::pair<LinkNumber, std::size_t>> election_end(ServerId from, ServerId to);
    void say_again(ServerId from, ServerId to);
    void wake();
    template <class Visit>
    void for_links(ServerId one, ServerId other, const Visit& visit);

    Stage& stage_;
    std::map<ServerId, Machine> machines_;
    std::map<std::pair<ServerId, ServerId>, Path> paths_;
    std::map<LinkNumber, Link> links_;
    std::map<LinkId, std::pair<LinkNumber, std::size_t>> ends_;
    std::map<Pair, Election> elections_;
    LinkNumber link_last_ = 0;
    std::uint64_t id_last_ = 0;
    Time blocked_until_{0};
    Buffers buffers_;
};

}  // namespace zabd::sim
