// Three or five members with faults, for worlds that bring their own clients and judge them: a client is a connection on
// which the world sends requests and hears frames, without delays.
//
// Errors    Violation is thrown if a server stops, or if something that is demanded does not happen.
#pragma once

#include "tests/sim/server.hpp"

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::sim {

class CalledEnsemble : private Network {
public:
    [[nodiscard]] std::uint64_t hash() const { return stage_.trace.hash(); }
    [[nodiscard]] Time virtual_time() const { return stage_.queue.now(); }
    [[nodiscard]] const FaultCounts& faults() const { return stage_.faults; }

protected:
    static constexpr std::string_view kSuperLogin = "super:x";

    CalledEnsemble(std::uint64_t seed, Planted planted, bool trace);
    ~CalledEnsemble() = default;

    /// The first frame of a connection is the connect reply.
    virtual void on_frame(ConnectionId connection, std::string_view frame) = 0;
    virtual void on_closed(ConnectionId connection) = 0;
    /// Every 50 ms.
    virtual void on_round() = 0;

    [[nodiscard]] Stage& stage() { return stage_; }
    [[nodiscard]] const std::vector<std::unique_ptr<Server>>& servers() const { return servers_; }
    [[nodiscard]] Server& any_server() { return *stage_.random.pick(std::span(servers_)); }
    [[nodiscard]] bool all_serve() const;

    void make_servers(std::vector<std::string> first_tenants = {});
    void start(Server& server);
    void stop(Server& server);
    /// A partition or its end, a crash of one or all, or a hot restart.
    void disturb();
    void start_most();
    void start_all();
    void heal() { mesh_.heal(); }

    [[nodiscard]] ConnectionId connect(Server& server, SessionId session = SessionId::kNone,
                                       const wire::Password& password = {});
    Xid ask(ConnectionId connection, wire::OpCode op, const std::string& body);

    void run_for(Duration time);
    void demand(std::string_view what, const std::function<bool()>& done);

private:
    struct Line {
        Server* server = nullptr;
        Xid xid_last = 0;
        wire::FrameSplitter splitter{1 << 20};
    };

    // Network
    void send(const Server& from, ConnectionId connection, std::string_view bytes) override;
    void close(const Server&, ConnectionId connection) override;
    void server_down(const Server& server, bool power) override;

    Stage stage_;
    Checkers no_checkers_;
    History history_;
    Mesh mesh_{stage_};
    std::vector<std::unique_ptr<Server>> servers_;
    std::map<ConnectionId, Line> lines_;
};

[[nodiscard]] inline bool is_serving(const Server& server) { return server.up() && server.status().serving; }

}  // namespace zabd::sim
