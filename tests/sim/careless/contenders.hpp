// One client at each server contends for one lock, across all histories.
//
// - I-LOCK: no two clients believe at one time that they hold it. A holder believes so until it releases the lock, or
//   for two thirds of its session timeout after its last answered request, even without a connection.
// - I-MONO: the zxid of each grant, its fencing token, is above those of all earlier grants.
// - I-ACK: no acknowledged write is lost. The clients create numbered nodes, and each session begins by creating the
//   last acknowledged one again, which must fail.
#pragma once

#include "tests/sim/server.hpp"
#include "wire/frame.hpp"

#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace zabd::sim::careless {

class Contenders final : public Network {
public:
    static constexpr Millis kSessionTimeout{12'000};

    explicit Contenders(Stage& stage) : stage_(stage) {}

    /// Lets the server's client send its next request. Call it a few times a second.
    void act(Server& server);
    [[nodiscard]] Zxid last_token() const { return last_token_; }
    /// Suspends I-ACK, because the operator has given writes up.
    void excuse_losses(bool excused) { losses_excused_ = excused; }

    void send(const Server& from, ConnectionId connection, std::string_view bytes) override;
    void close(const Server& from, ConnectionId connection) override;
    void server_down(const Server& server, bool) override { sessions_.erase(server.id()); }

private:
    struct Session {
        ConnectionId connection{};
        wire::FrameSplitter splitter{1 << 20};
        std::optional<wire::OpCode> asked = wire::OpCode::kCreateSession;  // and not answered yet
        Time asked_at{0};
        Xid xid = 0;
        Zxid token{};            // while it holds the lock
        std::uint64_t node = 0;  // that it has asked to create. 0: it asks about the lock
        bool must_exist = false;
        bool has_checked = false;
    };

    void ask(Server& server, Session& session, wire::OpCode op, const std::string& body);
    void create_node(Server& server, Session& session);
    void on_reply(ServerId server, Session& session, std::string_view frame);
    void on_node_created(ServerId server, Session& session, wire::ErrorCode error);

    Stage& stage_;
    std::map<ServerId, Session> sessions_;
    Zxid last_token_{};
    Time believed_until_{0};  // by the holder of last_token_
    std::uint64_t last_node_ = 0;
    bool losses_excused_ = true;
};

}  // namespace zabd::sim::careless
